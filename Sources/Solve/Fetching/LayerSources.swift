// Where a host can get layers that its store lacks: the stages of a repo, and other nodes.
package import Digests
package import Images
package import Reports
package import Stages

/// Where the layers of a published stage come from.
package protocol PublishedLayers: Sendable {
    /// The image of a stage in the repo.
    func image(of stage: StageID) async throws -> BaseImage
    /// The stage that `reference` names; nil when it is no stage of the repo.
    func stage(_ reference: ImageReference) -> StageID?
    /// No registry has them.
    var isLocal: Bool { get }
}

/// Layers that other nodes have.
package protocol LayersElsewhere: Sendable {
    /// Brings the layer to this node's store; false when nobody has it who answers.
    func bring(_ layer: LayerID, report: @escaping @Sendable (BuildEvent) -> Void) async throws -> Bool
    /// Brings one blob of a base image; false when nobody has it.
    func bring(
        blob: Descriptor, of diffID: BlobDigest, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Bool
}

/// The layers of the results that a build has found in a remote cache.
package protocol CachedLayers: Sendable {
    /// Whether a result named the layer, even if it could not be fetched since.
    func knows(_ diffID: BlobDigest) -> Bool
    /// A gzip blob that a manifest may name for the layer without reading it, and the repository that has it.
    func blob(of diffID: BlobDigest) -> (descriptor: Descriptor, repository: RepositoryName?)?
    /// Has a node fetch the layer, if nodes read this cache.
    func restoreOnNode(_ diffID: BlobDigest) async
    /// Brings the layer to this host's store. After a failure the cache offers the build no layer that may fail.
    func bring(_ layer: LayerID, report: @escaping @Sendable (BuildEvent) -> Void) async throws -> Bool
}

/// A layer that was made in this build, or remembered, and is nowhere to be had.
package struct LostLayer: MissedLayer, CustomStringConvertible {
    package let layer: BlobDigest
    package let description: String

    package init(_ layer: BlobDigest, inRemoteCache: Bool = false) {
        self.layer = layer
        description =
            (inRemoteCache ? "the remote cache did not give" : "no reachable node has") + " the layer \(layer)"
    }

    package init(inStore layer: BlobDigest) {
        self.layer = layer
        description = "the layer \(layer) is missing from the store, or was damaged there"
    }
}
