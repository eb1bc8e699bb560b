// The node's side of import checksums.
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
    /// Checksums at once. They take no slots of stages: a build can't look up its next stage until it has the answer.
    static let importSlots = 2

    @concurrent package func importChecksum(_ query: ImportQuery) async -> ImportAnswer {
        guard let call = IncomingCall.current, call.peer.classes.contains(query.buildClass),
            surroundings.policy(query.buildClass) != nil
        else {
            let caller = IncomingCall.current?.peer.name ?? facts.name
            surroundings.refusals.note(.rights, of: caller, "import checksum for class `\(query.buildClass)`")
            return .unavailable(reason: "it does not allow this client to build as class `\(query.buildClass)`")
        }
        guard facts.slots > 0 else { return .unavailable(reason: "it takes no work") }
        guard !isDraining.withLock({ $0 }) else { return .unavailable(reason: "it is draining") }
        return await withTaskExecutorPreference(threads) {
            guard let top = query.layers.last, store.layers.contains(top) else { return Self.lacksLayers }
            do {
                return try await importAdmission.run(query.build) { try await compute(query) }
                    ?? .unavailable(reason: "too many requests are queued")
            } catch let error as InvalidImport {
                return .invalid(message: error.description)
            } catch {
                logger.warning("import checksum failed", metadata: ["build": "\(query.build)", "reason": "\(error)"])
                return .unavailable(reason: "\(error)")
            }
        }
    }

    private static let lacksLayers = ImportAnswer.unavailable(reason: "it lacks layers of the image")

    /// The node that built the top layer lacks lower ones only after `COPY --link` or a cleanup.
    private func compute(_ query: ImportQuery) async throws -> ImportAnswer {
        try store.pins.leaseLayers(query.layers)
        for layer in query.layers where !store.layers.contains(layer) {
            guard room >= facts.reserveBytes,
                await bring(ShippedLayer(diffID: layer, blob: nil, byteCount: 0, holders: []))
            else { return Self.lacksLayers }
        }
        let (md5, exact) = try await runner.checksums(of: query.selection, in: query.layers)
        logger.info("import checksum computed", metadata: ["build": "\(query.build)", "add": "\(query.selection.add)"])
        return .checksum(md5: md5, exact: exact)
    }
}
