// Reads what etcd answers in the wire format of Protocol Buffers: fields in any order, and unknown ones passed over.
import Wire

/// A message of etcd's, filled field by field. What no field says is zero.
protocol AnswerMessage {
    init()
    /// Fields that are not known are left alone.
    mutating func take(_ field: AnswerField) throws(NoAnswer)
}

/// The bytes are not what they should be.
struct NoAnswer: Error {}

struct AnswerField {
    private enum Content {
        case number(UInt64)
        case bytes(ArraySlice<UInt8>)
        case skipped
    }

    /// Messages in messages. Ours have six; protobuf's own readers take a hundred.
    private static let depthMax = 100

    let tag: UInt64
    private let content: Content
    private let depth: Int

    /// Reads the next field of `input`.
    fileprivate init(_ input: inout ByteReader, depth: Int) throws(NoAnswer) {
        self.depth = depth
        do throws(WireError) {
            let key = try input.key()
            tag = key.tag
            switch key.type {
            case .varint: content = .number(try input.varint())
            case .lengthPrefixed:
                let range = try input.lengthPrefixed()
                content = .bytes(input[range])
            case .fixed64, .fixed32:
                try input.skip(key.type)
                content = .skipped
            }
        } catch {
            throw NoAnswer()
        }
    }

    // MARK: Values

    func number() throws(NoAnswer) -> UInt64 {
        guard case .number(let number) = content else { throw NoAnswer() }
        return number
    }

    func number() throws(NoAnswer) -> Int64 { Int64(bitPattern: try number()) }

    func flag() throws(NoAnswer) -> Bool { try number() as UInt64 != 0 }

    func data() throws(NoAnswer) -> [UInt8] { Array(try bytes()) }

    func text() throws(NoAnswer) -> String { String(decoding: try bytes(), as: UTF8.self) }

    func message<Value: AnswerMessage>(_ type: Value.Type = Value.self) throws(NoAnswer) -> Value {
        guard depth < Self.depthMax else { throw NoAnswer() }
        return try Value(try bytes(), depth: depth + 1)
    }

    private func bytes() throws(NoAnswer) -> ArraySlice<UInt8> {
        guard case .bytes(let bytes) = content else { throw NoAnswer() }
        return bytes
    }
}

extension AnswerMessage {
    /// Nil when `bytes` are no such message.
    init?(_ bytes: ArraySlice<UInt8>) {
        do throws(NoAnswer) { try self.init(bytes, depth: 0) } catch { return nil }
    }

    fileprivate init(_ bytes: ArraySlice<UInt8>, depth: Int) throws(NoAnswer) {
        self.init()
        var input = ByteReader(bytes, varints: .truncating)
        while !input.isAtEnd { try take(AnswerField(&input, depth: depth)) }
    }
}
