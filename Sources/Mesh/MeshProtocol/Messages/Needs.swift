// What a node would need for an order, and what it lacks of that.
package import Digests
package import RPC

/// What a node would need for an order; answered with what it can't get from its own disk and its peers.
package struct NeedsQuery: Hashable, Sendable {
    package let objects: [BlobDigest]
    package let layers: [ShippedLayer]
    /// Names of nodes that have some of the objects, as the one who asks has sent them there.
    package let takers: [String]
    /// The build that is going to send the objects that the node lacks. It is empty from nodes.
    package let sender: String
    /// From a node: the answer has those of `objects` that are in none of these access lists, whatever the store has.
    package var accessLists: [String] = []

    /// Names of takers in one message: each is asked.
    package static let takersMax = 8
    private static let accessListsMax = 1_024

    package init(objects: [BlobDigest], layers: [ShippedLayer], takers: [String] = [], sender: String = "") {
        self.objects = objects
        self.layers = layers
        self.takers = takers
        self.sender = sender
    }
}

package struct Lacking: Hashable, Sendable {
    package let objects: [BlobDigest]
    package let layers: [BlobDigest]

    package init(objects: [BlobDigest], layers: [BlobDigest]) {
        self.objects = objects
        self.layers = layers
    }
}

extension NeedsQuery: Message {
    package func write(to fields: inout FieldWriter) {
        fields.digests(1, objects)
        fields.messages(2, layers)
        fields.texts(3, takers)
        fields.text(4, sender)
        fields.texts(5, accessLists)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        objects = try fields.blobDigests(1, "objects")
        layers = try fields.messages(2, "layers")
        takers = try fields.nodeNames(3, "takers", max: Self.takersMax)
        sender = try fields.text(4, "sender", max: WireName.buildBytesMax)
        accessLists = try fields.texts(5, "accessLists", max: Self.accessListsMax)
    }
}

extension Lacking: Message {
    package func write(to fields: inout FieldWriter) {
        fields.digests(1, objects)
        fields.digests(2, layers)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        objects = try fields.blobDigests(1, "objects")
        layers = try fields.blobDigests(2, "layers")
    }
}
