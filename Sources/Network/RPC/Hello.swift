// The first frame of each side, which says who speaks.

struct Hello: Message, Hashable {
    /// As in its certificate, or that of a guest of the node that the certificate names.
    let name: String

    init(name: String) { self.name = name }

    func write(to fields: inout FieldWriter) { fields.text(1, name) }

    init(from fields: inout FieldReader) throws(MessageError) {
        guard let name = try fields.optionalText(1, "name", max: PeerIdentity.callingBytesMax) else {
            throw MessageError("name", .missing)
        }
        guard WireName.isNode(PeerIdentity.certified(name)) else {
            throw MessageError("name", .invalid("is not a valid node name"))
        }
        self.name = name
    }
}
