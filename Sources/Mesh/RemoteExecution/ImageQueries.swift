// The node's side of questions about an image's files: import checksums and checks of git patches.
import BlobExchange
import BlobStore
import Digests
import Executor
import Logging
package import MeshProtocol
import NodeState
import RPC
import Stages
import Synchronization
import Transport

extension NodeHost {
    /// Questions at once. They take no slots of stages: a build can't look up its next stage until it has the answer.
    static let importSlots = 2

    @concurrent package func importChecksum(_ query: ImportQuery) async -> ImportAnswer {
        await answer("import checksum", query.build, query.partition, query.layers, ImportAnswer.unavailable) {
            [self] in
            do {
                let (md5, exact) = try await runner.checksums(of: query.selection, in: query.layers)
                logger.info(
                    "import checksum computed", metadata: ["build": "\(query.build)", "add": "\(query.selection.add)"])
                return .checksum(md5: md5, exact: exact)
            } catch let error as InvalidImport { return .invalid(message: error.description) }
        }
    }

    @concurrent package func patchConflict(_ query: PatchQuery) async -> PatchAnswer {
        await answer("patch check", query.build, query.partition, query.layers, PatchAnswer.unavailable) { [self] in
            .checked(conflict: try await runner.firstConflict(of: query.check, in: query.layers))
        }
    }

    private func answer<Answer: Sendable>(
        _ kind: String, _ build: String, _ partition: String, _ layers: [BlobDigest],
        _ unavailable: @escaping @Sendable (String) -> Answer, _ compute: @escaping @Sendable () async throws -> Answer
    ) async -> Answer {
        guard let call = IncomingCall.current, let own = call.peer.partition(named: partition),
            surroundings.policy(own.buildClass) != nil
        else {
            let caller = IncomingCall.current?.peer.name ?? facts.name
            surroundings.refusals.note(.rights, of: caller, "\(kind) for class `\(partition)`")
            return unavailable("it does not allow this client to build as class `\(partition)`")
        }
        guard facts.slots > 0 else { return unavailable("it takes no work") }
        guard !isDraining.withLock({ $0 }) else { return unavailable("it is draining") }
        let lacksLayers = unavailable("it lacks layers of the image")
        guard await gate.access.reader(for: call.peer)?.unreadable(layers).isEmpty ?? true else { return lacksLayers }
        return await withTaskExecutorPreference(threads) {
            guard let top = layers.last, store.layers.contains(top) else { return lacksLayers }
            do {
                return try await importAdmission.run(build) {
                    try await store.pins.serving(call) { try await complete(layers) ? compute() : lacksLayers }
                }
                    ?? unavailable("too many requests are queued")
            } catch {
                logger.warning("\(kind) failed", metadata: ["build": "\(build)", "reason": "\(error)"])
                return unavailable("\(error)")
            }
        }
    }

    /// The node that built the top layer lacks lower ones only after `COPY --link` or a cleanup.
    private func complete(_ layers: [BlobDigest]) async throws -> Bool {
        try store.pins.leaseLayers(layers)
        for layer in layers where !store.layers.contains(layer) {
            guard !store.isFull,
                await inputs.bring(ShippedLayer(diffID: layer, blob: nil, byteCount: 0, holders: []))
            else { return false }
        }
        return true
    }
}
