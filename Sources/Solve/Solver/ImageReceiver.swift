// How a build ends whose images are returned instead of published.
package import Digests
package import Images
import Scheduling
package import Stages

package protocol ImageReceiver: Sendable {
    /// Makes the image's config. It reads no layer.
    func assemble(_ order: AssemblyOrder) async throws -> FinishedImage
    /// Uses the images, in the order of the targets. After a `MissedLayer` the build starts over and calls it again.
    func deliver(_ images: [FinishedImage]) async throws
}

/// An image whose steps are all done.
package struct AssemblyOrder: Sendable {
    /// Covers the base, the keys of the steps and the config, but not the layers: `--no-cache` gives others under one key.
    package let digest: StageDigest
    /// With the root and layers of `linked`, and without its changes.
    package let content: StageContent
    package let platform: Platform
    /// As in `BuildTarget`.
    package var isPlatformExplicit = false
    /// The result of another build that the image is built on.
    package var linked: FinishedImage?
    package var labels: [String: String] = [:]
    /// As in `FinishedImage`.
    package var holders: [BlobDigest: [String]] = [:]
    package var scan: LayerName?

    package init(digest: StageDigest, content: StageContent, platform: Platform) {
        self.digest = digest
        self.content = content
        self.platform = platform
    }
}

extension AssemblyOrder {
    /// For a target that is not published, what takes the place of `order`.
    init(replacing order: PublishOrder, in machine: BuildMachine) {
        let image = machine.images[order.stage.image]
        self.init(digest: order.digest, content: order.content, platform: image.target.platform)
        isPlatformExplicit = image.target.isPlatformExplicit
        let chain = sequence(first: order.stage) { image.stages[$0.number].parent }
        linked = chain.compactMap { image.stages[$0.number].linkedImage }.first
        labels = order.labels
        scan = image.stages[order.stage.number].sources.first.flatMap { machine.layer(of: $0) ?? nil }
        let all = machine.places.holders(of: [
            order.content, StageContent(root: .scratch, layers: [scan].compactMap(\.self)),
        ])
        holders = all.mapValues { $0.filter { $0 != BuildMachine.ownNode }.compactMap { machine.nodeNames[$0] } }
    }
}
