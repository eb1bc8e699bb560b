// Decodes fields as numbers, texts, bytes, messages and lists of them, each within its size limit.
import Wire

extension FieldReader {
    // MARK: Numbers

    package mutating func number(_ tag: Int, _ name: String) throws(MessageError) -> UInt64 {
        try cursor.number(at: tag, name) ?? 0
    }

    /// A number that `Value` can hold.
    package mutating func count<Value: FixedWidthInteger>(
        _ tag: Int, _ name: String, as type: Value.Type = Value.self
    ) throws(MessageError) -> Value {
        try optionalCount(tag, name) ?? 0
    }

    package mutating func optionalCount<Value: FixedWidthInteger>(
        _ tag: Int, _ name: String, as type: Value.Type = Value.self
    ) throws(MessageError) -> Value? {
        guard let number = try cursor.number(at: tag, name) else { return nil }
        guard let value = Value(exactly: number) else { throw MessageError(name, .outOfRange) }
        return value
    }

    package mutating func signed(_ tag: Int, _ name: String) throws(MessageError) -> Int64 {
        Int64(zigzag: try number(tag, name))
    }

    package mutating func flag(_ tag: Int, _ name: String) throws(MessageError) -> Bool {
        let number = try number(tag, name)
        guard number <= 1 else { throw MessageError(name, .outOfRange) }
        return number == 1
    }

    /// A case of an enumeration that must be there; an unknown one is an error.
    package mutating func choice<Value: RawRepresentable<UInt8>>(
        _ tag: Int, _ name: String, as type: Value.Type = Value.self
    ) throws(MessageError) -> Value {
        guard let number = try cursor.number(at: tag, name) else { throw MessageError(name, .missing) }
        guard let byte = UInt8(exactly: number), let value = Value(rawValue: byte) else {
            throw MessageError(name, .unknownCase(Int(clamping: number)))
        }
        return value
    }

    // MARK: Bytes

    package mutating func data(_ tag: Int, _ name: String, max: Int) throws(MessageError) -> [UInt8] {
        try optionalData(tag, name, max: max) ?? []
    }

    package mutating func optionalData(_ tag: Int, _ name: String, max: Int) throws(MessageError) -> [UInt8]? {
        try range(at: tag, name, max: max).map { Array(self[$0]) }
    }

    /// - Parameter max: bytes of each.
    package mutating func datas(_ tag: Int, _ name: String, max: Int) throws(MessageError) -> [[UInt8]] {
        try list(tag, name, bytesMax: max, countMax: MessageLimits.elementsMax) { fields, range, _ in
            Array(fields[range])
        }
    }

    package mutating func text(
        _ tag: Int, _ name: String, max: Int = MessageLimits.textBytesMax
    ) throws(MessageError) -> String {
        try optionalText(tag, name, max: max) ?? ""
    }

    package mutating func optionalText(
        _ tag: Int, _ name: String, max: Int = MessageLimits.textBytesMax
    ) throws(MessageError) -> String? {
        guard let range = try range(at: tag, name, max: max) else { return nil }
        return try string(range, name)
    }

    package mutating func texts(
        _ tag: Int, _ name: String, max: Int = MessageLimits.elementsMax
    ) throws(MessageError) -> [String] {
        try list(tag, name, bytesMax: MessageLimits.textBytesMax, countMax: max) {
            fields, range, _ throws(MessageError) in try fields.string(range, name)
        }
    }

    private func string(_ range: Range<Int>, _ name: String) throws(MessageError) -> String {
        guard let text = String(validating: self[range], as: UTF8.self) else { throw MessageError(name, .notUTF8) }
        return text
    }

    // MARK: Messages

    package mutating func message<Value: Message>(
        _ tag: Int, _ name: String, as type: Value.Type = Value.self
    ) throws(MessageError) -> Value {
        guard let value = try optionalMessage(tag, name, as: type) else { throw MessageError(name, .missing) }
        return value
    }

    package mutating func optionalMessage<Value: Message>(
        _ tag: Int, _ name: String, as type: Value.Type = Value.self
    ) throws(MessageError) -> Value? {
        guard let range = try range(at: tag, name, max: .max) else { return nil }
        return try value(range, name)
    }

    package mutating func messages<Value: Message>(
        _ tag: Int, _ name: String, as type: Value.Type = Value.self, max: Int = MessageLimits.elementsMax
    ) throws(MessageError) -> [Value] {
        try list(tag, name, bytesMax: .max, countMax: max) { fields, range, index throws(MessageError) in
            try fields.value(range, "\(name)[\(index)]")
        }
    }

    /// Reads all occurrences of a repeated field. `read` gets the byte range and the index of each.
    @inline(__always)
    private mutating func list<Value>(
        _ tag: Int, _ name: String, bytesMax: Int, countMax: Int,
        _ read: (FieldReader, Range<Int>, Int) throws(MessageError) -> Value
    ) throws(MessageError) -> [Value] {
        var values: [Value] = []
        while let range = try element(at: tag, name, max: bytesMax) {
            guard values.count < countMax else { throw MessageError(name, .tooMany(max: countMax)) }
            values.append(try read(self, range, values.count))
        }
        return values
    }

    private func value<Value: Message>(_ range: Range<Int>, _ name: String) throws(MessageError) -> Value {
        try nested(range, name) { fields throws(MessageError) in try Value(from: &fields) }
    }

    /// A message that has no type of its own; it must be there.
    package mutating func group<Value>(
        _ tag: Int, _ name: String, _ read: (inout FieldReader) throws(MessageError) -> Value
    ) throws(MessageError) -> Value {
        guard let range = try range(at: tag, name, max: .max) else { throw MessageError(name, .missing) }
        return try nested(range, name, read)
    }

    @inline(__always)
    private func nested<Value>(
        _ range: Range<Int>, _ name: String, _ read: (inout FieldReader) throws(MessageError) -> Value
    ) throws(MessageError) -> Value {
        var fields = FieldReader(cursor: try cursor.cursor(inside: range, name))
        do throws(MessageError) {
            let value = try read(&fields)
            try fields.finish()
            return value
        } catch {
            throw error.inside(name)
        }
    }

    /// The tag of the one field of a message that stands for an enumeration: its case.
    package mutating func caseTag() throws(MessageError) -> Int {
        guard let tag = try nextTag() else { throw MessageError("", .missing) }
        return tag
    }
}
