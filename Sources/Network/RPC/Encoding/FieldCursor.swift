// Finds tagged fields in the bytes of a message, in one pass from the first to the last.
import Wire

/// The cursor knows the wire format and nothing about what fields mean. It skips the fields that nobody asks for, and
/// rejects falling tags, a repeated single field and too deep nesting. It checks all positions, so no input makes it trap.
struct FieldCursor: Sendable {
    private var input: ByteReader
    private let depth: Int
    /// The tag of the last field that was read or skipped.
    private var lastTag = 0
    /// The tag of the last non-repeated field that was read. A second field with that tag is an error.
    private var single = 0

    init(_ bytes: [UInt8]) throws(MessageError) {
        guard bytes.count <= MessageLimits.messageBytesMax else {
            throw MessageError("", .tooLong(count: bytes.count, max: MessageLimits.messageBytesMax))
        }
        input = ByteReader(bytes[...], varints: .canonical)
        depth = 0
    }

    private init(inside outer: FieldCursor, _ range: Range<Int>) {
        input = outer.input.reader(of: range)
        depth = outer.depth + 1
    }

    /// Checks that the remaining fields are well-formed, too.
    mutating func finish() throws(MessageError) { _ = try find(.max) }

    // MARK: Fields

    mutating func number(at tag: Int, _ name: String) throws(MessageError) -> UInt64? {
        guard let kind = try find(tag) else { return nil }
        guard kind == .varint else { throw MessageError(name, .wrongKind) }
        single = tag
        do { return try input.varint() } catch { throw MessageError(name, wire: error) }
    }

    /// Returns the byte range of a field that may occur only once.
    mutating func range(at tag: Int, _ name: String, max: Int) throws(MessageError) -> Range<Int>? {
        guard let range = try element(at: tag, name, max: max) else { return nil }
        single = tag
        return range
    }

    /// Returns the byte range of the next occurrence of a repeated field.
    mutating func element(at tag: Int, _ name: String, max: Int) throws(MessageError) -> Range<Int>? {
        guard let kind = try find(tag) else { return nil }
        guard kind == .lengthPrefixed else { throw MessageError(name, .wrongKind) }
        let range: Range<Int>
        do { range = try input.lengthPrefixed() } catch { throw MessageError(name, wire: error) }
        guard range.count <= max else { throw MessageError(name, .tooLong(count: range.count, max: max)) }
        return range
    }

    subscript(range: Range<Int>) -> ArraySlice<UInt8> { input[range] }

    func cursor(inside range: Range<Int>, _ name: String) throws(MessageError) -> FieldCursor {
        guard depth < MessageLimits.nestingMax else {
            throw MessageError(name, .tooDeep(max: MessageLimits.nestingMax))
        }
        return FieldCursor(inside: self, range)
    }

    /// Returns the tag of the next field without consuming it, or nil at the end.
    mutating func nextTag() throws(MessageError) -> Int? {
        let start = input.offset
        guard !input.isAtEnd else { return nil }
        let (tag, _) = try key()
        input.rewind(to: start)
        return tag
    }

    // MARK: The wire

    /// Moves past the key of the field `tag`. If that field is absent, it returns nil and stops at the next greater tag.
    private mutating func find(_ tag: Int) throws(MessageError) -> WireType? {
        while !input.isAtEnd {
            let start = input.offset
            let (found, kind) = try key()
            guard found >= lastTag else { throw MessageError("", .outOfOrder) }
            if found > tag {
                input.rewind(to: start)
                return nil
            }
            lastTag = found
            if found == tag { return kind }
            guard found != single else { throw MessageError("field \(found)", .repeated) }
            do { try input.skip(kind) } catch { throw MessageError("field \(found)", wire: error) }
        }
        return nil
    }

    private mutating func key() throws(MessageError) -> (tag: Int, kind: WireType) {
        let key: (tag: UInt64, type: WireType)
        do { key = try input.key() } catch { throw MessageError("", wire: error) }
        guard key.tag > 0, key.tag <= UInt64(MessageLimits.tagMax) else { throw MessageError("", .malformed) }
        return (Int(key.tag), key.type)
    }
}

extension MessageError {
    fileprivate init(_ name: String, wire error: WireError) {
        switch error {
        case .truncated: self.init(name, .truncated)
        case .malformed: self.init(name, .malformed)
        }
    }
}
