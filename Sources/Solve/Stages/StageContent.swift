// What a finished stage is: where it starts, the layers on top, and the changes to the configuration.
package import Digests

/// What the lowest part of a stage's content is.
package enum ContentRoot: Sendable {
    case scratch
    case base(BaseImage)
    /// A stage that was found in, or written to, the repo; its manifest says the rest.
    case published(StageID)
}

/// A layer by the digest of its tar, with the tar's size in bytes.
package struct LayerID: Hashable, Sendable {
    package let diffID: BlobDigest
    package let byteCount: Int64

    package init(diffID: BlobDigest, byteCount: Int64) {
        self.diffID = diffID
        self.byteCount = byteCount
    }
}

/// Content is never copied on the way: a stage that only changes the configuration is its parent's content with one
/// more change. The configuration is that of the root with all `changes` applied in order.
package struct StageContent: Sendable {
    package let root: ContentRoot
    /// On top of the root's own, lowest first.
    package private(set) var layers: [LayerID]
    package private(set) var changes: [ConfigChange]

    package init(root: ContentRoot, layers: [LayerID] = [], changes: [ConfigChange] = []) {
        self.root = root
        self.layers = layers
        self.changes = changes
    }

    /// Adds what `stage` made of this content. A stage that turned out to change no file has no layer, and its
    /// line in the history says so: engines count the lines against the layers.
    package mutating func add(layer: LayerID?, of stage: Stage) {
        if let layer { layers.append(layer) }
        changes += stage.changes
        if let history = stage.history { changes.append(.history(createdBy: history, isEmptyLayer: layer == nil)) }
    }

    /// Copies all layers and changes: a loop over stages must use `add`.
    package func adding(layer: LayerID?, of stage: Stage) -> StageContent {
        var content = self
        content.add(layer: layer, of: stage)
        return content
    }
}
