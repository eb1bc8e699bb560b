// Protects from eviction what a request uses: while it runs, and for its client's build while that is connected.
import BlobStore
import Digests
import MeshProtocol
import RPC
import Stages
import Transport

extension Pins {
    /// `body` serves `call`.
    func serving<Value>(_ call: IncomingCall? = IncomingCall.current, _ body: () async throws -> Value) async rethrows
        -> Value
    {
        // Links between nodes outlast builds.
        guard let call, call.peer.role == .client else { return try await withScope(for: nil, body) }
        let owner = LeaseOwner(id: "\(call.peer.name) \(call.linkedAt)") { call.disconnectedFor == nil }
        return try await withScope(for: owner, body)
    }

    /// The inputs of `order` stay while it waits for space and for a slot, too.
    func serving<Value>(_ order: ShippedOrder, of call: IncomingCall, _ body: () async -> Value) async -> Value {
        await serving(call) {
            // A step that misses an input is retried.
            try? leaseLayers(order.layers.map(\.diffID))
            try? leaseBlobs(order.contexts.flatMap { $0.entries.map(\.digest) })
            return await body()
        }
    }
}
