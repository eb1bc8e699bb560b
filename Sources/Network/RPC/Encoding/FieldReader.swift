// Walks over tagged fields once, from the first to the last; what nobody asks for is skipped.
import Wire

/// Ask for fields with rising tags. All positions are checked: no input makes it trap, and it copies only what is asked
/// for.
package struct FieldReader: Sendable {
    private var input: ByteReader
    private let depth: Int
    /// Tag of the field that was met last.
    private var lastTag = 0
    /// The field of which there may be only one, and that was read.
    private var single = 0

    package init(_ bytes: [UInt8]) throws(MessageError) {
        guard bytes.count <= MessageLimits.messageBytesMax else {
            throw MessageError("", .tooLong(count: bytes.count, max: MessageLimits.messageBytesMax))
        }
        (input, depth) = (ByteReader(bytes[...], varints: .canonical), 0)
    }

    private init(inside outer: FieldReader, _ range: Range<Int>) {
        (input, depth) = (outer.input.reader(of: range), outer.depth + 1)
    }

    /// Everything that wasn't asked for must be well-formed, too.
    package mutating func finish() throws(MessageError) { _ = try find(.max) }

    // MARK: Fields

    mutating func number(at tag: Int, _ name: String) throws(MessageError) -> UInt64? {
        guard let kind = try find(tag) else { return nil }
        guard kind == .varint else { throw MessageError(name, .wrongKind) }
        single = tag
        do { return try input.varint() } catch { throw MessageError(name, wire: error) }
    }

    /// The place of the bytes of a field of which there is one.
    package mutating func range(at tag: Int, _ name: String, max: Int) throws(MessageError) -> Range<Int>? {
        guard let range = try element(at: tag, name, max: max) else { return nil }
        single = tag
        return range
    }

    /// The place of the bytes of the next field `tag`, of which there may be many.
    package mutating func element(at tag: Int, _ name: String, max: Int) throws(MessageError) -> Range<Int>? {
        guard let kind = try find(tag) else { return nil }
        guard kind == .lengthPrefixed else { throw MessageError(name, .wrongKind) }
        let range: Range<Int>
        do { range = try input.lengthPrefixed() } catch { throw MessageError(name, wire: error) }
        guard range.count <= max else { throw MessageError(name, .tooLong(count: range.count, max: max)) }
        return range
    }

    package subscript(range: Range<Int>) -> ArraySlice<UInt8> { input[range] }

    func reader(of range: Range<Int>, _ name: String) throws(MessageError) -> FieldReader {
        guard depth < MessageLimits.nestingMax else {
            throw MessageError(name, .tooDeep(max: MessageLimits.nestingMax))
        }
        return FieldReader(inside: self, range)
    }

    /// The tag of the next field, whichever it is; nil at the end.
    package mutating func nextTag() throws(MessageError) -> Int? {
        let start = input.offset
        guard !input.isAtEnd else { return nil }
        let (tag, _) = try key()
        input.rewind(to: start)
        return tag
    }

    // MARK: The wire

    /// Moves behind the key of the field `tag`; nil, and in front of a greater one or at the end, when there is none.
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
