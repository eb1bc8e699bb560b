// Layers that the repo has: they come to this host only when their files are needed here.
import BlobStore
package import Digests
import Images
import Reports
package import Stages
import Synchronization

/// In which stages of the repo the layers of this build are.
final class PublishedPlaces: Sendable {
    private let stages = Mutex<[BlobDigest: StageID]>([:])

    subscript(_ layer: BlobDigest) -> StageID? { stages.withLock { $0[layer] } }

    func note(_ layers: [LayerName], in stage: StageID) {
        stages.withLock { stages in for layer in layers { stages[layer.diffID] = stage } }
    }
}

extension LayerSupply {
    /// The repo has the layers from now on, in `stage`: they are to be had when no node gives them any more.
    package func note(_ layers: [LayerName], publishedIn stage: StageID) { publishedPlaces.note(layers, in: stage) }

    /// False when the layer is in no stage of this build.
    func bringPublished(
        _ layer: BlobDigest, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Bool {
        guard let stage = publishedPlaces[layer] else { return false }
        let image = try await published.image(of: stage)
        // Another builder's stage that was adopted may have other layers.
        guard let place = image.config.diffIDs.firstIndex(of: layer) else { return false }
        do {
            _ = try await unpack(image.manifest.layers[place], layer, of: image, report: report)
            return true
        } catch {
            note(error, in: StageContent(root: .published(stage)))
            throw error
        }
    }
}
