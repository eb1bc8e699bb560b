// How a build ends whose images are returned instead of published.
package import Digests
package import Images
import Scheduling
package import Stages

package protocol ImageReceiver: Sendable {
    /// Makes the image's config. It reads no layer.
    func assemble(_ order: AssemblyRequest) async throws -> FinishedImage
    /// Uses the images, in the order of the targets. After a `MissedLayer` the build starts over and calls it again.
    func deliver(_ images: [FinishedImage]) async throws
}

/// An image whose steps are all done.
package struct AssemblyRequest: Sendable {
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
    package var scan: LayerID?
    package var cacheMounts: LinkedCacheMounts?
    /// `StepRecord.createdAt` of the top layer that this build adds, and below a linked copy of the next one too. Lower
    /// layers do not count: one that is evicted and built again with the same bytes must not change the image.
    package var layerTimes: [Int64?]

    package init(digest: StageDigest, content: StageContent, platform: Platform) {
        self.digest = digest
        self.content = content
        self.platform = platform
        layerTimes = content.layers.map { _ in nil }
    }
}

extension AssemblyRequest {
    /// For a target that is not published, what takes the place of `order`.
    init(replacing order: PublishRequest, in machine: BuildMachine) {
        let image = machine.images[order.stage.image]
        self.init(digest: order.digest, content: order.content, platform: image.target.platform)
        isPlatformExplicit = image.target.isPlatformExplicit
        let chain = Array(sequence(first: order.stage) { image.stages[$0.number].parent })
        linked = chain.compactMap { image.stages[$0.number].linkedImage }.first
        labels = order.labels
        cacheMounts = machine.carryover.caches.linked(to: order.stage, machine.cacheWriters)
        layerTimes = []
        for step in chain where machine.layer(of: step) != .some(nil) {
            layerTimes.append(image.stepRecord(step.number) { machine.images[$0] }?.createdAt)
            if !image.stages[step.number].work.needsNothingBelow { break }
        }
        scan = image.stages[order.stage.number].sources.first.flatMap { machine.layer(of: $0) ?? nil }
        let all = machine.places.holders(of: [
            order.content, StageContent(root: .scratch, layers: [scan].compactMap(\.self)),
        ])
        holders = all.mapValues { $0.filter { $0 != BuildMachine.ownNode }.compactMap { machine.nodeNames[$0] } }
    }
}
