// Writes tagged fields: a varint of tag and kind, then a number or a length with bytes.
import Wire

/// Zeros, empty texts and false are left out: they are what a missing field means. `present` values are written
/// whenever they are not nil, so that "" and nil differ.
package struct FieldWriter: Sendable {
    package private(set) var bytes: [UInt8] = []
    private var lastTag = 0

    package init() {}

    // MARK: Numbers

    package mutating func number(_ tag: Int, _ value: UInt64) {
        if value != 0 { number(tag, present: value) }
    }

    package mutating func number(_ tag: Int, present value: UInt64?) {
        guard let value else { return }
        key(tag, .varint)
        bytes.append(varint: value)
    }

    package mutating func number(_ tag: Int, present value: UInt32?) { number(tag, present: value.map(UInt64.init)) }

    /// A number that is never negative: below zero it is written as zero.
    package mutating func count(_ tag: Int, _ value: some BinaryInteger) { number(tag, UInt64(clamping: value)) }

    package mutating func count(_ tag: Int, present value: Int64?) {
        number(tag, present: value.map { UInt64(clamping: $0) })
    }

    /// Small numbers of both signs are short (zigzag).
    package mutating func signed(_ tag: Int, _ value: Int64) { number(tag, value.zigzag) }

    package mutating func flag(_ tag: Int, _ value: Bool) { number(tag, value ? 1 : 0) }

    // MARK: Bytes

    package mutating func text(_ tag: Int, _ value: String) {
        if !value.isEmpty { text(tag, present: value) }
    }

    package mutating func text(_ tag: Int, present value: String?) {
        guard let value else { return }
        key(tag, .lengthPrefixed)
        bytes.append(lengthPrefixed: value.utf8)
    }

    package mutating func texts(_ tag: Int, _ values: [String]) {
        for value in values { text(tag, present: value) }
    }

    package mutating func data(_ tag: Int, _ value: [UInt8]) {
        if !value.isEmpty { data(tag, present: value) }
    }

    package mutating func data(_ tag: Int, present value: [UInt8]?) {
        guard let value else { return }
        key(tag, .lengthPrefixed)
        bytes.append(lengthPrefixed: value)
    }

    // MARK: Messages

    package mutating func message(_ tag: Int, _ value: (some Message)?) {
        if let value { data(tag, present: value.encoded) }
    }

    package mutating func messages(_ tag: Int, _ values: [some Message]) {
        for value in values { message(tag, value) }
    }

    /// A message that has no type of its own.
    package mutating func group(_ tag: Int, _ write: (inout FieldWriter) -> Void) {
        var fields = FieldWriter()
        write(&fields)
        data(tag, present: fields.bytes)
    }

    // MARK: The wire

    private mutating func key(_ tag: Int, _ type: WireType) {
        precondition(tag >= lastTag && tag <= MessageLimits.tagMax, "fields are written with rising tags")
        lastTag = tag
        bytes.append(key: UInt64(tag), type)
    }
}
