// Finds copies of a build's layers in registries, for when no node has them.
import BlobStore
import Digests
import Images
import Reports
import Stages
import Synchronization

/// One build shares this record of where registries hold its layers: in the stages that it published, and in the
/// repositories that this host pushed them to. Both are hints, and each download is checked against the diff ID.
final class RegistryCopies: Sendable {
    private let history: PushHistory
    /// By diff ID, a stage of the repo that has the layer.
    private let stages = Mutex<[BlobDigest: StageID]>([:])
    /// A pushed layer could not be downloaded. The build then counts on no other one, as each failure costs it a retry.
    private let hasFailed = Atomic(false)

    init(_ history: PushHistory) { self.history = history }

    func note(_ layers: [LayerID], publishedIn stage: StageID) {
        stages.withLock { stages in for layer in layers { stages[layer.diffID] = stage } }
    }

    func stage(with layer: BlobDigest) -> StageID? { stages.withLock { $0[layer] } }

    /// Whether `download` is likely to succeed.
    func isPushed(_ layer: BlobDigest) -> Bool {
        !hasFailed.load(ordering: .relaxed) && !history.pushes(of: layer).isEmpty
    }

    /// Returns false when no repository that this host pushed the layer to serves it. The errors are not shown: on a
    /// server they would name other callers' repositories.
    func download(
        _ layer: BlobDigest, with unpacker: ImageUnpacker, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Bool {
        for push in history.pushes(of: layer) {
            do {
                _ = try await unpacker.unpack(
                    push.blob, layer, of: ImageReference(push.repository.description), report: report)
                return true
            } catch  where !StoreError.isDiskFull(error) {
                try Task.checkCancellation()
                hasFailed.store(true, ordering: .relaxed)
            }
        }
        return false
    }
}
