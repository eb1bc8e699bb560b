// The messages with which a queued step moves to an idle slot (MeshInternals.md#slot-offers).
package import RPC

/// A client asks to be offered the node's next idle slot.
package struct SlotRequest: Hashable, Sendable {
    /// The name of the client's `SlotTaker`.
    package let taker: String
    package let buildClass: String
    /// Slots that the build has in the mesh. The request with the fewest goes first.
    package let running: Int

    package init(taker: String, buildClass: String, running: Int) {
        self.taker = taker
        self.buildClass = buildClass
        self.running = running
    }
}

package struct SlotReply: Hashable, Sendable {
    /// The build whose step will come; empty to decline the offer.
    package let build: String

    package init(build: String) { self.build = build }
}

package struct RecallRequest: Hashable, Sendable {
    /// `ShippedRequest.watcher` of the request whose step is queued.
    package let watcher: String

    package init(watcher: String) { self.watcher = watcher }
}

extension SlotRequest: Message {
    package func write(to fields: inout FieldWriter) {
        fields.text(1, taker)
        fields.text(2, buildClass)
        fields.count(3, running)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        taker = try fields.buildName(1, "taker")
        buildClass = try fields.text(2, "buildClass", max: WireName.nodeBytesMax)
        running = try fields.count(3, "running")
    }
}

extension SlotReply: Message {
    package func write(to fields: inout FieldWriter) { fields.text(1, build) }

    package init(from fields: inout FieldReader) throws(MessageError) {
        build = try fields.text(1, "build", max: WireName.buildBytesMax)
    }
}

extension RecallRequest: Message {
    package func write(to fields: inout FieldWriter) { fields.text(1, watcher) }

    package init(from fields: inout FieldReader) throws(MessageError) { watcher = try fields.buildName(1, "watcher") }
}
