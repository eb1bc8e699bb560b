// Protects what a request uses from eviction: while the request runs, and for a client as long as it is connected.
import BlobStore
import Digests
import MeshProtocol
import RPC
import Stages
import Transport

extension Pins {
    /// Runs `body`, which serves `call`, in a scope that holds its leases.
    func serving<Value>(_ call: IncomingCall? = IncomingCall.current, _ body: () async throws -> Value) async rethrows
        -> Value
    {
        // A node's call has no owner, because links between nodes outlast builds.
        guard let call, call.peer.role == .client else { return try await withScope(for: nil, body) }
        let owner = LeaseOwner(id: "\(call.peer.name) \(call.linkedAt)") { call.disconnectedFor == nil }
        return try await withScope(for: owner, body)
    }

    /// Also keeps the inputs of `order` while it waits for disk space and for a slot.
    func serving<Value>(_ order: ShippedRequest, of call: IncomingCall, _ body: () async -> Value) async -> Value {
        await serving(call) {
            // Errors are ignored, because a step that misses an input is retried.
            try? leaseLayers(order.layers.map(\.diffID))
            try? leaseBlobs(order.contexts.flatMap { $0.entries.map(\.digest) })
            return await body()
        }
    }
}
