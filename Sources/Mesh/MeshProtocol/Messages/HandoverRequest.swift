// The results that a stopping node asks a peer to take over.
package import RPC

/// Answered with the layers that the peer did not get.
package struct HandoverRequest: Hashable, Sendable {
    /// The class of the builds that use `steps`.
    package let buildClass: String
    package let steps: RememberedSteps
    /// The peer fetches them from the caller.
    package let layers: [ShippedLayer]

    package init(buildClass: String, steps: RememberedSteps, layers: [ShippedLayer]) {
        (self.buildClass, self.steps, self.layers) = (buildClass, steps, layers)
    }
}

extension HandoverRequest: Message {
    package func write(to fields: inout FieldWriter) {
        fields.text(1, buildClass)
        fields.message(2, steps)
        fields.messages(3, layers)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        buildClass = try fields.text(1, "buildClass", max: WireName.nodeBytesMax)
        steps = try fields.message(2, "steps")
        layers = try fields.messages(3, "layers")
    }
}
