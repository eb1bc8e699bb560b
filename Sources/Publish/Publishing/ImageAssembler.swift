// Builds the config of an image that is not published, with a time that follows from its layers.
package import BlobStore
import Digests
import Images
package import Solver
package import Stages

/// The assembler gives the same cache hits the same image on every client. Only the image's time could differ, so it is
/// taken from the steps' records.
package struct ImageAssembler: Sendable {
    /// Stored as `MILLISECONDS HEX`.
    private struct Stamp {
        let time: Int64
        /// `FinishedImage.key`
        let key: BlobDigest

        var text: String { "\(time) \(key.hex)" }

        static func parse(_ text: String?) -> Stamp? {
            guard let fields = text?.split(separator: " "), fields.count == 2, let time = Int64(fields[0]) else {
                return nil
            }
            return BlobDigest(hex: fields[1]).map { Stamp(time: time, key: $0) }
        }
    }

    private let store: Store
    private let now: @Sendable () -> Int64

    /// - Parameter now: Unix milliseconds.
    package init(store: Store, now: @escaping @Sendable () -> Int64) {
        self.store = store
        self.now = now
    }

    /// - Parameter isDryRun: the store does not remember the image's time.
    package func image(of order: AssemblyRequest, isDryRun: Bool = false) throws -> FinishedImage {
        let root: BaseImage? = if case .base(let image) = order.content.root { image } else { nil }
        var base = order.linked?.config ?? root?.config ?? ImageConfig(platform: order.platform)
        if order.isPlatformExplicit { base.platform = order.platform }
        let stamp = try stamp(of: order, on: base, isDryRun: isDryRun)
        let draft = ImageDraft(order.content, on: base, root: root, created: Timestamp.text(milliseconds: stamp.time))
        var config = draft.config
        // A base that is a stage of a repo has these labels, and they would be wrong here.
        for name in [StageLabel.parentName, InputRecord.label, WrittenCacheMounts.label, StageLabel.compressionName] {
            config.config.labels[name] = nil
        }
        config.config.labels.merge(order.labels) { $1 }
        return FinishedImage(
            platform: order.platform, config: config, key: stamp.key,
            // A base whose only layer is a placeholder has lost it.
            base: draft.layers.count > order.content.layers.count ? root : nil,
            baseHistoryCount: order.linked?.baseHistoryCount ?? draft.inheritedHistoryCount,
            builtLayers: order.content.layers, holders: order.holders, scan: order.scan, cacheMounts: order.cacheMounts)
    }

    /// The time of the top layer, or of a newer base. A record from a remote cache of format 1, or a migrated one, has
    /// no time, so the store remembers the time that it first gave an image with such a layer.
    private func stamp(of order: AssemblyRequest, on base: ImageConfig, isDryRun: Bool) throws -> Stamp {
        let layers = order.content.layers.map(\.diffID)
        let key = BlobDigest(of: Array(([order.digest.hex] + layers.map(\.hex)).joined(separator: " ").utf8))
        if let known = Stamp.parse(store.records(.imageTimes).text(for: key)) { return known }
        let newest = order.layerTimes.compactMap(\.self).max() ?? (order.layerTimes.isEmpty ? 0 : now())
        let time = max(newest, (Timestamp.nanoseconds(base.created) ?? 0) / 1_000_000)
        let first = Stamp(time: time, key: key)
        if isDryRun || !order.layerTimes.contains(nil) { return first }
        return Stamp.parse(try store.records(.imageTimes).update(key) { (Stamp.parse($0) ?? first).text }) ?? first
    }
}
