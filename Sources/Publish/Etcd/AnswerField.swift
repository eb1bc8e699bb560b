// Reads what etcd answers in the wire format of Protocol Buffers: fields in any order, and unknown ones passed over.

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

    /// Takes the first field from `bytes`, which are not empty.
    fileprivate init(_ bytes: inout ArraySlice<UInt8>, depth: Int) throws(NoAnswer) {
        let key = try Self.number(&bytes)
        tag = key >> 3
        self.depth = depth
        switch key & 7 {
        case 0: content = .number(try Self.number(&bytes))
        case 1: (content, _) = (.skipped, try Self.run(&bytes, 8))
        case 2: content = .bytes(try Self.run(&bytes, try Self.number(&bytes)))
        case 5: (content, _) = (.skipped, try Self.run(&bytes, 4))
        default: throw NoAnswer()
        }
    }

    private static func number(_ bytes: inout ArraySlice<UInt8>) throws(NoAnswer) -> UInt64 {
        var value: UInt64 = 0
        for shift in stride(from: UInt64(0), to: 64, by: 7) {
            guard let byte = bytes.popFirst() else { throw NoAnswer() }
            value |= UInt64(byte & 0x7f) << shift
            if byte < 0x80 { return value }
        }
        throw NoAnswer()
    }

    private static func run(_ bytes: inout ArraySlice<UInt8>, _ count: UInt64) throws(NoAnswer) -> ArraySlice<UInt8> {
        guard count <= UInt64(bytes.count) else { throw NoAnswer() }
        defer { bytes.removeFirst(Int(count)) }
        return bytes.prefix(Int(count))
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
        var rest = bytes
        while !rest.isEmpty { try take(AnswerField(&rest, depth: depth)) }
    }
}
