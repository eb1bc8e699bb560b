// A caller on another host or in another process, who gives a build its inputs on request.
package import Digests
package import Images
package import Stages

/// What a build read from elsewhere, for its provenance.
package enum BuildMaterial: Hashable, Sendable {
    /// The digest is what the name stood for: an index or a manifest.
    case image(ImageReference, Platform, BlobDigest)
    /// Addresses have no password.
    case git(address: String, commit: String)
    case download(address: String, BlobDigest)
}

package protocol RemoteInputs: Sendable {
    /// The image of the caller's other build that `name` links to, once it is built.
    func linkedImage(named name: String, for platform: Platform, target: Platform) async throws -> FinishedImage
    /// Has at least the files that `sources` can read. `name` is that of `ContentSource.directory`.
    func directory(_ name: String, sources: [String]) async throws -> DirectorySpec
    func secret(_ id: String) async throws -> [UInt8]?
    func hasSSHAgent(_ id: String) async throws -> Bool
    /// Throws unless this host may fetch the file or repository for the caller.
    func checkFetch(of address: String) throws
    func note(_ material: BuildMaterial, target: Platform)
}
