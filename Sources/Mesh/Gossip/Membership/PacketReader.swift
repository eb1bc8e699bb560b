// Bytes to tagged fields, within limits.
import Wire

/// Why bytes are no packet.
package enum Unreadable: Error, Hashable, Sendable, CustomStringConvertible {
    case cutShort
    /// More than `limit` of what is named.
    case tooMuch(StaticName, limit: Int)
    case unknownKind(UInt8)
    case missing(StaticName)
    case wrong(StaticName)

    package enum StaticName: String, Sendable {
        case packet, number, text, signed, name, address, key, hashes, buckets, news, record, accusation, names, owner
        case sequence, incarnation, versions
    }

    fileprivate init(_ error: WireError) {
        switch error {
        case .truncated: self = .cutShort
        case .malformed: self = .wrong(.number)
        }
    }

    package var description: String {
        switch self {
        case .cutShort: "it is truncated"
        case .tooMuch(let name, let limit): "`\(name.rawValue)` exceeds the limit of \(limit)"
        case .unknownKind(let kind): "unsupported packet type \(kind)"
        case .missing(let name): "`\(name.rawValue)` is missing"
        case .wrong(let name): "`\(name.rawValue)` is invalid"
        }
    }
}

package struct PacketReader {
    package enum Value {
        case number(UInt64)
        case data(Range<Int>)
    }

    private var input: ByteReader

    package init(_ bytes: [UInt8]) { input = ByteReader(bytes[...], varints: .padded) }

    private init(input: ByteReader) { self.input = input }

    package var isAtEnd: Bool { input.isAtEnd }

    package mutating func byte() throws(Unreadable) -> UInt8 {
        do { return try input.byte() } catch { throw Unreadable(error) }
    }

    /// The next field; nil at the end.
    package mutating func next() throws(Unreadable) -> (tag: UInt8, value: Value)? {
        guard !input.isAtEnd else { return nil }
        do throws(WireError) {
            let key = try input.byte()
            return (key >> 1, key & 1 == 1 ? .data(try input.lengthPrefixed()) : .number(try input.varint()))
        } catch {
            throw Unreadable(error)
        }
    }

    /// A number without a key.
    package mutating func number() throws(Unreadable) -> UInt64 {
        do { return try input.varint() } catch { throw Unreadable(error) }
    }

    // MARK: Values

    package func reader(of value: Value) throws(Unreadable) -> PacketReader {
        PacketReader(input: input.reader(of: try range(of: value)))
    }

    package func number(_ value: Value) throws(Unreadable) -> UInt64 {
        guard case .number(let number) = value else { throw .wrong(.number) }
        return number
    }

    package func data(_ value: Value, max limit: Int, _ name: Unreadable.StaticName) throws(Unreadable) -> [UInt8] {
        let range = try range(of: value)
        guard range.count <= limit else { throw .tooMuch(name, limit: limit) }
        return Array(input[range])
    }

    package func text(_ value: Value, max limit: Int) throws(Unreadable) -> String {
        let data = try data(value, max: limit, .text)
        guard let text = String(validating: data, as: UTF8.self) else { throw .wrong(.text) }
        return text
    }

    package func name(_ value: Value) throws(Unreadable) -> NodeName {
        guard let name = NodeName(try text(value, max: NodeName.bytesMax)) else { throw .wrong(.name) }
        return name
    }

    package func words(_ value: Value, count: Int, _ name: Unreadable.StaticName) throws(Unreadable) -> [UInt64] {
        let words = try words(value, max: count, name)
        guard words.count == count else { throw .wrong(name) }
        return words
    }

    package func words(_ value: Value, max limit: Int, _ name: Unreadable.StaticName) throws(Unreadable) -> [UInt64] {
        let range = try range(of: value)
        guard range.count.isMultiple(of: 8) else { throw .wrong(name) }
        guard range.count / 8 <= limit else { throw .tooMuch(name, limit: limit) }
        let bytes = input[range]
        return stride(from: range.lowerBound, to: range.upperBound, by: 8).map { start in
            (0..<8).reduce(UInt64(0)) { $0 | UInt64(bytes[start + $1]) << UInt64(8 * $1) }
        }
    }

    package func signed(_ value: Value, bodyMax: Int = SignedBytes.bodyBytesMax) throws(Unreadable) -> SignedBytes {
        var fields = try reader(of: value)
        var body: [UInt8]?
        var signature: [UInt8]?
        while let field = try fields.next() {
            switch field.tag {
            case SignedTag.body: body = try data(field.value, max: bodyMax, .signed)
            case SignedTag.signature: signature = try data(field.value, max: SignedBytes.signatureBytesMax, .signed)
            default: break
            }
        }
        guard let body, let signature else { throw .missing(.signed) }
        return SignedBytes(body: body, signature: signature)
    }

    private func range(of value: Value) throws(Unreadable) -> Range<Int> {
        guard case .data(let range) = value else { throw .wrong(.number) }
        return range
    }
}
