// Writes what etcd is asked in the wire format of Protocol Buffers. Numbers of fields are those of etcd's `rpc.proto`.

/// Zero, false and what is empty are left out: they are what a missing field means.
struct RequestFields {
    /// How a field's content is written; the low bits of its key.
    private enum Kind: UInt64 {
        case number = 0
        case bytes = 2
    }

    private(set) var bytes: [UInt8] = []

    /// The whole of a request.
    static func message(_ body: (inout RequestFields) -> Void) -> [UInt8] {
        var fields = RequestFields()
        body(&fields)
        return fields.bytes
    }

    mutating func number(_ tag: UInt64, _ value: Int64) {
        if value != 0 { number(tag, present: value) }
    }

    /// One of a union, whose cases differ by which field is there.
    mutating func number(_ tag: UInt64, present value: Int64) {
        key(tag, .number)
        append(UInt64(bitPattern: value))
    }

    mutating func number(_ tag: UInt64, _ value: UInt64) { number(tag, Int64(bitPattern: value)) }

    mutating func flag(_ tag: UInt64, _ value: Bool) { number(tag, Int64(value ? 1 : 0)) }

    mutating func data(_ tag: UInt64, _ value: [UInt8]) {
        if !value.isEmpty { data(tag, present: value) }
    }

    mutating func data(_ tag: UInt64, present value: some Collection<UInt8>) {
        key(tag, .bytes)
        append(UInt64(value.count))
        bytes += value
    }

    mutating func message(_ tag: UInt64, _ body: (inout RequestFields) -> Void) {
        data(tag, present: Self.message(body))
    }

    private mutating func key(_ tag: UInt64, _ kind: Kind) { append(tag << 3 | kind.rawValue) }

    private mutating func append(_ value: UInt64) {
        var rest = value
        while rest >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(truncatingIfNeeded: rest))
    }
}
