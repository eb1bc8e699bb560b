// Writes the wire format of Protocol Buffers.
import Wire

/// Zero, false and what is empty are left out: they are what a missing field means.
package struct ProtoWriter {
    package private(set) var bytes: [UInt8] = []

    package static func message(_ body: (inout ProtoWriter) -> Void) -> [UInt8] {
        var fields = ProtoWriter()
        body(&fields)
        return fields.bytes
    }

    package mutating func number(_ tag: UInt64, _ value: Int64) {
        if value != 0 { number(tag, present: value) }
    }

    /// One of a union, whose cases differ by which field is there.
    package mutating func number(_ tag: UInt64, present value: Int64) {
        bytes.append(key: tag, .varint)
        bytes.append(varint: UInt64(bitPattern: value))
    }

    package mutating func number(_ tag: UInt64, _ value: UInt64) { number(tag, Int64(bitPattern: value)) }

    package mutating func flag(_ tag: UInt64, _ value: Bool) { number(tag, Int64(value ? 1 : 0)) }

    package mutating func data(_ tag: UInt64, _ value: [UInt8]) {
        if !value.isEmpty { data(tag, present: value) }
    }

    package mutating func data(_ tag: UInt64, present value: some Collection<UInt8>) {
        bytes.append(key: tag, .lengthPrefixed)
        bytes.append(lengthPrefixed: value)
    }

    package mutating func text(_ tag: UInt64, _ value: String) {
        if !value.isEmpty { data(tag, present: value.utf8) }
    }

    /// A `map<string, string>`, sorted by key.
    package mutating func map(_ tag: UInt64, _ entries: [String: String]) {
        for (key, value) in entries.sorted(by: { $0.key < $1.key }) {
            message(tag) { entry in
                entry.text(1, key)
                entry.text(2, value)
            }
        }
    }

    package mutating func message(_ tag: UInt64, _ body: (inout ProtoWriter) -> Void) {
        data(tag, present: Self.message(body))
    }
}
