// The lock under which one client at a time gets a layer into a repository (MeshInternals.md#uploads).
import Digests
import HTTPMessages
import HTTPTypes
import NodeState
import PeerConnections
import Registry
import Tasks
import Transport

extension MeshUploads {
    /// A client waits so long for another's upload, and a second more for every `awaitedBytesPerSecondMin`.
    private static let lockWaitBase = Duration.seconds(30)
    private static let awaitedBytesPerSecondMin: Int64 = 256 << 10
    /// At most so many nodes are asked for one lock, each when the one before it has failed.
    private static let lockNodesMax = 8

    private struct LockTimeout: Error {}

    /// The lock only saves work: without it `work` runs all the same.
    func withLock(_ request: UploadRequest, size: Int64, _ work: () async throws -> Void) async throws {
        let limit = Self.lockWaitBase + .seconds(size / Self.awaitedBytesPerSecondMin)
        let held = try? await Deadline.within(limit, clock: ContinuousClock(), otherwise: LockTimeout()) {
            try await self.lock(request)
        }
        defer { held?.request.finish() }
        try Task.checkCancellation()
        try await work()
        held?.request.finish()
        held?.response.drainInBackground()
    }

    /// The open exchange that stands for the lock; nil when no node gives one.
    private func lock(_ request: UploadRequest) async throws -> (request: Body, response: LineReader)? {
        // Rendezvous hashing: clients that know different holders of the layer still meet at one node.
        let ranked = layers.nodes().map { node in
            (node: node, rank: BlobDigest(of: Array("\(node.name) \(request.diffID)".utf8)).description)
        }
        for (node, _) in ranked.sorted(by: { $0.rank < $1.rank }).prefix(Self.lockNodesMax) {
            let open = Body()
            do {
                let (head, body) = try await layers.links.connection(to: node.address)
                    .request(request.head(PeerPath.uploadLocks), body: open)
                let lines = LineReader(body)
                if head.status == .ok, try await lines.next().flatMap({ UploadEvent($0) }) == .locked {
                    return (open, lines)
                }
                open.finish()
            } catch {
                open.finish()
                try Task.checkCancellation()
            }
        }
        return nil
    }
}
