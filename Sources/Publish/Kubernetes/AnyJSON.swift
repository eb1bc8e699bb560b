// JSON of any shape, so that what is not known here comes back as it was.

package enum AnyJSON: Hashable, Sendable, Codable {
    case null
    case flag(Bool)
    case integer(Int64)
    case number(Double)
    case text(String)
    case list([AnyJSON])
    case object([String: AnyJSON])

    package init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        if container.decodeNil() {
            self = .null
        } else if let text = try? container.decode(String.self) {
            self = .text(text)
        } else if let object = try? container.decode([String: AnyJSON].self) {
            self = .object(object)
        } else if let list = try? container.decode([AnyJSON].self) {
            self = .list(list)
        } else if let flag = try? container.decode(Bool.self) {
            self = .flag(flag)
        } else if let integer = try? container.decode(Int64.self) {
            self = .integer(integer)
        } else {
            self = .number(try container.decode(Double.self))
        }
    }

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        switch self {
        case .null: try container.encodeNil()
        case .flag(let value): try container.encode(value)
        case .integer(let value): try container.encode(value)
        case .number(let value): try container.encode(value)
        case .text(let value): try container.encode(value)
        case .list(let value): try container.encode(value)
        case .object(let value): try container.encode(value)
        }
    }

    /// Of an object; nil elsewhere.
    package subscript(key: String) -> AnyJSON? {
        if case .object(let object) = self { return object[key] }
        return nil
    }

    /// Objects on the way are made where they are missing. Without a value the key goes.
    package mutating func set(_ value: AnyJSON?, at path: ArraySlice<String>) {
        guard let key = path.first else { return }
        var object: [String: AnyJSON] = if case .object(let known) = self { known } else { [:] }
        if path.count == 1 {
            object[key] = value
        } else {
            object[key, default: .object([:])].set(value, at: path.dropFirst())
        }
        self = .object(object)
    }

    package var string: String? {
        if case .text(let text) = self { return text }
        return nil
    }
}
