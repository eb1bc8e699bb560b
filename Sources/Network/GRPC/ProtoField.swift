// Reads the wire format of Protocol Buffers: fields come in any order, and unknown ones are skipped.
import Wire

/// Filled field by field. A missing field is zero.
package protocol ProtoMessage {
    init()
    /// Fields that are not known are left alone.
    mutating func take(_ field: ProtoField) throws(MalformedMessage)
}

package struct MalformedMessage: Error {
    package init() {}
}

package struct ProtoField {
    private enum Content {
        case number(UInt64)
        case bytes(ArraySlice<UInt8>)
        case skipped
    }

    /// Of nested messages, as in protobuf's own readers.
    private static let depthMax = 100

    package let tag: UInt64
    private let content: Content
    private let depth: Int

    /// Reads the next field of `input`.
    fileprivate init(_ input: inout ByteReader, depth: Int) throws(MalformedMessage) {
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
            throw MalformedMessage()
        }
    }

    // MARK: Values

    package func number() throws(MalformedMessage) -> UInt64 {
        guard case .number(let number) = content else { throw MalformedMessage() }
        return number
    }

    package func number() throws(MalformedMessage) -> Int64 { Int64(bitPattern: try number()) }

    package func flag() throws(MalformedMessage) -> Bool { try number() as UInt64 != 0 }

    package func data() throws(MalformedMessage) -> [UInt8] { Array(try bytes()) }

    package func text() throws(MalformedMessage) -> String { String(decoding: try bytes(), as: UTF8.self) }

    package func message<Value: ProtoMessage>(_ type: Value.Type = Value.self) throws(MalformedMessage) -> Value {
        guard depth < Self.depthMax else { throw MalformedMessage() }
        return try Value(try bytes(), depth: depth + 1)
    }

    /// One entry of a `map<string, string>`.
    package func textEntry() throws(MalformedMessage) -> (key: String, value: String) {
        let entry: MapEntry = try message()
        return (entry.key, try entry.value?.text() ?? "")
    }

    /// One entry of a map whose keys are strings; a missing value is nil.
    package func entry() throws(MalformedMessage) -> (key: String, value: ProtoField?) {
        let entry: MapEntry = try message()
        return (entry.key, entry.value)
    }

    /// Shares the message's storage.
    package func bytes() throws(MalformedMessage) -> ArraySlice<UInt8> {
        guard case .bytes(let bytes) = content else { throw MalformedMessage() }
        return bytes
    }
}

extension ProtoMessage {
    /// Nil when `bytes` are no such message.
    package init?(_ bytes: ArraySlice<UInt8>) {
        do throws(MalformedMessage) { try self.init(bytes, depth: 0) } catch { return nil }
    }

    fileprivate init(_ bytes: ArraySlice<UInt8>, depth: Int) throws(MalformedMessage) {
        self.init()
        var input = ByteReader(bytes, varints: .truncating)
        while !input.isAtEnd { try take(ProtoField(&input, depth: depth)) }
    }
}

private struct MapEntry: ProtoMessage {
    var key = ""
    var value: ProtoField?

    mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        if field.tag == 1 { key = try field.text() } else if field.tag == 2 { value = field }
    }
}
