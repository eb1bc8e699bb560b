// A secret on the wire.
package import RPC
package import Stages

extension ShippedSecret: Message {
    package func write(to fields: inout FieldWriter) {
        fields.text(1, id)
        fields.data(2, bytes)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        self.init(
            id: try fields.text(1, "id"), bytes: try fields.data(2, "bytes", max: MessageLimits.fileBytesMax))
    }
}
