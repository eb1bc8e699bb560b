// The results that a stopping node asks a peer to take over.
package import RPC
import Stages

/// Answered with the layers that the peer did not get.
package struct HandoverRequest: Hashable, Sendable {
    /// The class of the builds that use `steps`.
    package let partition: String
    package let steps: CachedSteps
    /// The peer fetches them from the caller.
    package let layers: [ShippedLayer]

    package init(partition: String, steps: CachedSteps, layers: [ShippedLayer]) {
        self.partition = partition
        self.steps = steps
        self.layers = layers
    }
}

extension HandoverRequest: Message {
    package func write(to fields: inout FieldWriter) {
        fields.text(1, partition)
        fields.message(2, steps)
        fields.messages(3, layers)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        partition = try fields.text(1, "partition", max: CachePartition.bytesMax)
        steps = try fields.message(2, "steps")
        layers = try fields.messages(3, "layers")
    }
}
