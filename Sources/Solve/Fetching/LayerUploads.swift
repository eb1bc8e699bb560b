// Gets layers that nodes have into a registry without storing them on this host.
package import Digests
package import Images
package import Layers
package import Registry
package import Reports

/// A layer that a repository is to have.
package struct LayerUpload: Sendable {
    package let diffID: BlobDigest
    /// The blob that a manifest names for it; nil: whichever a node has with `compression`.
    package let blob: Descriptor?
    package let compression: CompressionSetting
    /// Other layers of the image: a node that built one of them has this one, too.
    package let above: [BlobDigest]
    package let repository: RepositoryName
    /// A repository that has `blob`.
    package let mountFrom: RepositoryName?
    /// The stage or image, for progress reports.
    package let subject: String

    package init(
        _ diffID: BlobDigest, as blob: Descriptor? = nil, compression: CompressionSetting = .standard,
        above: [BlobDigest] = [], to repository: RepositoryName, mountFrom: RepositoryName? = nil, subject: String
    ) {
        self.diffID = diffID
        self.blob = blob
        self.compression = compression
        self.above = above
        self.repository = repository
        self.mountFrom = mountFrom
        self.subject = subject
    }
}

package protocol LayerUploads: Sendable {
    /// The blob in which the repository has the layer afterwards; nil when no node that worked for this build gives it.
    ///
    /// That the blob holds the layer is that node's word, as is the result of a step. Whoever unpacks it checks, and has the
    /// stage rejected otherwise.
    func upload(
        _ layer: LayerUpload, with client: RegistryClient, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Descriptor?

    /// The blob that `upload` would give for a layer without one, on the same trust. No byte of it moves.
    func blob(of diffID: BlobDigest, compression: CompressionSetting) async throws -> Descriptor?
}
