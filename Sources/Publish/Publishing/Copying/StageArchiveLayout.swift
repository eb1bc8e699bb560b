// The names in werf's archive of stages (pkg/build/stages; StagesCopy.md#archives).
import Digests

/// The archive is a tar.gz with one tar.gz for each tag. That of a stage is what `docker save` writes, and that of an
/// index is an OCI layout whose first file is `oci-layout`.
enum StageArchiveLayout {
    static let directory = "stages/"
    static let suffix = ".tar.gz"
    static let dockerList = "manifest.json"
    static let layoutVersion = "oci-layout"
    static let layoutIndex = "index.json"
    /// Docker's format has no manifest, so the image's digest would change. werf skips this file.
    static let manifest = "weft-manifest.json"

    static func path(of blob: BlobDigest) -> String { "blobs/sha256/" + blob.hex }
}
