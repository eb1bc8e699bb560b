// Provides the input layers of a step.

import BlobStore
import Digests
import Fetching
import Images
import Reports
import Sandbox
import Stages
import Synchronization

/// `ChainOutlines` caches, for a chain of layers, the outline that the copy of its top layer left. The next step
/// removes it for its own use.
final class ChainOutlines: Sendable {
    fileprivate let outlines = Mutex(BoundedCache<BlobDigest, (outline: LowerOutline, layerCount: Int)>(capacity: 64))
}

/// `LayersBelow` fetches and checks a step's input layers on first use, and holds them until the stage ends. A small
/// COPY that finds an outline of the layers needs none of them, so its cost does not grow with their number.
final class LayersBelow {
    /// Fewer layers are searched faster than their directories are listed.
    private static let outlinedMin = 4

    private let order: ExecRequest
    private let place: StagePlace
    private let fetcher: LayerFetcher
    private let outlines: ChainOutlines
    private let report: @Sendable (BuildEvent) -> Void
    private var opened: [String]?
    private var layerCount = 0
    /// Known after `paths`, and after `takeOutline` has given true.
    private(set) var base = StepBase.anything
    private(set) var pulledFrom: BaseSource?
    /// A copy puts its layer on top, or sets it to nil.
    var outline: LowerOutline?

    init(
        _ order: ExecRequest, in place: StagePlace, of runner: NodeRunner,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) {
        self.order = order
        self.place = place
        fetcher = runner.fetcher
        outlines = runner.outlines
        self.report = report
    }

    /// The lower directories, top first.
    @discardableResult
    func paths() async throws -> [String] {
        if let opened { return opened }
        guard !order.work.needsNothingBelow else { return [] }
        let supplied = try await fetcher.layers(of: order.parent, report: report)
        guard supplied.diffIDs.count < Manifest.layersMax else {
            throw BuildingError(
                "an image can have at most \(Manifest.layersMax) layers, and this stage would exceed that: combine "
                    + "instructions")
        }
        let paths = try place.lowerPaths(of: supplied.diffIDs)
        opened = paths
        layerCount = supplied.diffIDs.count
        base = .chain(.chain(supplied.diffIDs))
        pulledFrom = supplied.pulledFrom
        return paths
    }

    /// False if no outline of the layers is kept.
    func takeOutline() -> Bool {
        guard case .chain(let chain?)? = order.step(making: nil)?.base,
            let kept = outlines.outlines.withLock({ $0.removeValue(forKey: chain) }),
            kept.layerCount < Manifest.layersMax
        else { return false }
        outline = kept.outline
        layerCount = kept.layerCount
        base = .chain(chain)
        return true
    }

    /// Called after `paths`.
    func startOutline() { if outline == nil, layerCount >= Self.outlinedMin { outline = LowerOutline() } }

    /// Called when the layers that were read are known to have been sound.
    func keepOutline(with layer: LayerID?) {
        guard let outline = outline.take(), case .chain(let below?) = base else { return }
        let chain = layer.map { BlobDigest.chain($0.diffID, on: below) } ?? below
        let count = layerCount + (layer == nil ? 0 : 1)
        outlines.outlines.withLock { $0[chain] = (outline, count) }
    }
}
