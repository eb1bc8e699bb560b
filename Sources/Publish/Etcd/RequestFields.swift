// Writes what etcd is asked in the wire format of Protocol Buffers. Numbers of fields are those of etcd's `rpc.proto`.
import Wire

/// Zero, false and what is empty are left out: they are what a missing field means.
struct RequestFields {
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
        bytes.append(key: tag, .varint)
        bytes.append(varint: UInt64(bitPattern: value))
    }

    mutating func number(_ tag: UInt64, _ value: UInt64) { number(tag, Int64(bitPattern: value)) }

    mutating func flag(_ tag: UInt64, _ value: Bool) { number(tag, Int64(value ? 1 : 0)) }

    mutating func data(_ tag: UInt64, _ value: [UInt8]) {
        if !value.isEmpty { data(tag, present: value) }
    }

    mutating func data(_ tag: UInt64, present value: some Collection<UInt8>) {
        bytes.append(key: tag, .lengthPrefixed)
        bytes.append(lengthPrefixed: value)
    }

    mutating func message(_ tag: UInt64, _ body: (inout RequestFields) -> Void) {
        data(tag, present: Self.message(body))
    }
}
