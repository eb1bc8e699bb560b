// What a build's provenance is made from.
package import Digests
package import Images

package struct BuildFacts: Sendable {
    /// What a build read from elsewhere.
    package enum Material: Hashable, Sendable {
        /// The digest is what the name stood for: an index or a manifest.
        case image(ImageReference, Platform, BlobDigest)
        /// Addresses have no password.
        case git(address: String, commit: String)
        case download(address: String, BlobDigest)
    }

    /// The client's name for the build.
    package var ref = ""
    /// Those of `dockerfile.v0`, as the client sent them.
    package var options: [String: String] = [:]
    /// Unix milliseconds.
    package var startedAt: Int64 = 0
    package var finishedAt: Int64 = 0
    package var builderPlatform: Platform
    /// The client's directories that were read: `context`, `dockerfile` and named ones.
    package var localDirectories: Set<String> = []
    /// The main context, unless it is the client's directory.
    package var remoteContext: Material?
    /// By target platform, with those of linked targets.
    package var materials: [Platform: Set<Material>] = [:]
    /// For the layer blobs of the images in `materials`, the repository that has each: a push mounts them from there.
    package var blobSources: [BlobDigest: RepositoryName] = [:]

    package init(builderPlatform: Platform) { self.builderPlatform = builderPlatform }
}
