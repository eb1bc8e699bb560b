// A message of bytes in its first field: BuildKit's `BytesMessage`, and the answer of its `GetSecret`.

package struct BytesMessage: ProtoMessage {
    package private(set) var data: [UInt8] = []

    package init() {}
    package init(data: [UInt8]) { self.data = data }

    package var encoded: [UInt8] { ProtoWriter.message { $0.data(1, data) } }

    package mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        if field.tag == 1 { data = try field.data() }
    }
}
