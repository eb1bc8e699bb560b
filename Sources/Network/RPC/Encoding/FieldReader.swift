// Reads the fields of a message as typed values.

/// A message must ask for its fields with rising tags, and those that it leaves out are skipped. No input makes the
/// reader trap, and it copies only what is asked for.
package struct FieldReader: Sendable {
    var cursor: FieldCursor

    /// Checks that the remaining fields are well-formed, too.
    package mutating func finish() throws(MessageError) { try cursor.finish() }

    /// Returns the byte range of a field that may occur only once.
    package mutating func range(at tag: Int, _ name: String, max: Int) throws(MessageError) -> Range<Int>? {
        try cursor.range(at: tag, name, max: max)
    }

    /// Returns the byte range of the next occurrence of a repeated field.
    package mutating func element(at tag: Int, _ name: String, max: Int) throws(MessageError) -> Range<Int>? {
        try cursor.element(at: tag, name, max: max)
    }

    package subscript(range: Range<Int>) -> ArraySlice<UInt8> { cursor[range] }

    /// Returns the tag of the next field without consuming it, or nil at the end.
    package mutating func nextTag() throws(MessageError) -> Int? { try cursor.nextTag() }
}

extension FieldReader {
    package init(_ bytes: [UInt8]) throws(MessageError) { cursor = try FieldCursor(bytes) }
}
