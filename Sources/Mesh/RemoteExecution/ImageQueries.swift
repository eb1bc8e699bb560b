// Answers a client's questions about the files of an image.
import BlobExchange
import BlobStore
import Digests
import Executor
import Linux
import Logging
import MeshProtocol
import NodeState
import RPC
import Stages
import Transport

/// `ImageQueries` computes import checksums and checks git patches on a node. It answers only for a class that may build
/// here, and only about layers that the caller may read.
struct ImageQueries {
    let facts: NodeHost.Facts
    let store: Store
    let runner: NodeRunner
    let inputs: NodeInputs
    let access: ScopeAccess
    let threads: BlockingThreads
    let drainState: DrainState
    let surroundings: NodeHost.Surroundings
    let logger: Logger
    /// Queries take no slots of stages: a build cannot look up its next stage until it has the answer.
    private let admission = Admission(slots: 2)

    func importChecksum(_ query: ImportQuery) async -> ImportAnswer {
        await answer("import checksum", query.build, query.partition, query.layers, ImportAnswer.unavailable) {
            do {
                let (md5, exact) = try await runner.checksums(of: query.selection, in: query.layers)
                logger.info(
                    "import checksum computed", metadata: ["build": "\(query.build)", "add": "\(query.selection.add)"])
                return .checksum(md5: md5, exact: exact)
            } catch let error as InvalidImport { return .invalid(message: error.description) }
        }
    }

    func patchConflict(_ query: PatchQuery) async -> PatchAnswer {
        await answer("patch check", query.build, query.partition, query.layers, PatchAnswer.unavailable) {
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
        guard !drainState.isDraining else { return unavailable("it is draining") }
        let lacksLayers = unavailable("it lacks layers of the image")
        guard await access.reader(for: call.peer)?.unreadable(layers).isEmpty ?? true else { return lacksLayers }
        return await withTaskExecutorPreference(threads) {
            guard let top = layers.last, store.layers.contains(top) else { return lacksLayers }
            do {
                return try await admission.run(build) {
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
