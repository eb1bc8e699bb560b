// A caller on another host or in another process, who gives a build its inputs on request.
package import Digests
package import Images

/// What a build read from elsewhere, for its provenance.
package enum BuildMaterial: Hashable, Sendable {
    /// The digest is what the name stood for: an index or a manifest.
    case image(ImageReference, Platform, BlobDigest)
    /// The same for an OCI layout, under the name of its build context.
    case layout(ImageReference, Platform, BlobDigest)
    /// Addresses have no password.
    case git(address: String, commit: String)
    case download(address: String, BlobDigest)
}

package protocol RemoteInputs: Sendable {
    /// Has at least the files that `sources` can read. `name` is that of `ContentSource.directory`.
    func directory(_ name: String, sources: [String]) async throws -> DirectorySpec
    func secret(_ id: String) async throws -> [UInt8]?
    func hasSSHAgent(_ id: String) async throws -> Bool
    /// Throws unless this host may fetch the file or repository for the caller.
    func checkFetch(of address: String) throws
}
