// Who is asked for what is not here: peers that may have it, and the registries that this node stands before.
package import Digests
package import Images

/// Whoever implements it decides which repos are asked for elsewhere, with whose credentials, and when an answer about a
/// tag is fresh enough. Everything it gives is verified here. An error means that nobody could be asked.
package protocol MissingContents: Sendable {
    /// `known`: the digest that the tag had when last asked, so that only news need be sent; nil for digests.
    func manifest(
        _ reference: ManifestReference, of repo: RepoName, known: BlobDigest?
    ) async throws -> MissingManifest

    /// Nil when nobody has it in that repo but `refused`, which are not asked. Costs no more than asking for the size.
    func blob(
        _ digest: BlobDigest, of repo: RepoName, but refused: Set<MissingSource>
    ) async throws -> MissingBlob?

    /// Peers that may have repos, tags and referrers that are not here, nearest first: as many as are asked for a manifest,
    /// so that what is listed can be pulled. Each tells only what it has itself.
    var listSources: [ListSource] { get }

    /// All tags that an upstream has in `repo`, in byte order; nil when `repo` is no upstream's, or it has no such repo.
    /// `isNewList`: as they are now; otherwise as when the list was begun, if that is not long ago.
    func upstreamTags(of repo: RepoName, isNewList: Bool) async throws -> [String]?

    /// Tells all that an upstream knows to refer to `subject` in `repo`, whatever page it is asked for; nil when `repo` is
    /// no upstream's. `isNewList`: as it is now; otherwise as when the list was begun, if that is not long ago.
    func upstreamReferrers(of subject: BlobDigest, in repo: RepoName, isNewList: Bool) throws -> ListSource?

    /// `source` gave bytes that are not those of `digest`.
    func gaveWrongBytes(_ digest: BlobDigest, source: MissingSource) async
}

package enum MissingManifest: Sendable {
    case absent
    /// The registry whose repo it is has none: what others remember of it counts no more.
    case gone
    /// The tag still names the digest that is known.
    case unchanged
    /// `isStale`: it is what the tag named when its upstream was last asked, and not what was pushed.
    case found(bytes: [UInt8], contentType: MediaType?, source: MissingSource, isStale: Bool = false)
}

package struct MissingBlob: Sendable {
    /// Bytes of the whole.
    package let size: Int64
    package let source: MissingSource
    /// Gives the bytes from an offset on to `take`, in order; the errors of `take` are thrown as they are.
    package let fetch: Fetch

    package typealias Fetch =
        @Sendable (
            _ offset: Int64, _ take: ([UInt8]) async throws -> Void
        ) async throws -> Void

    package init(size: Int64, source: MissingSource, fetch: @escaping Fetch) {
        self.size = size
        self.source = source
        self.fetch = fetch
    }
}

/// Thrown by `MissingBlob.fetch`: the source is too slow to be waited for, and another is asked for the rest.
package struct SlowSource: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

package enum MissingSource: Hashable, Sendable, CustomStringConvertible {
    case peer(String)
    case upstream(String)

    package var description: String {
        switch self {
        case .peer(let name): "peer \(name)"
        case .upstream(let name): "upstream \(name)"
        }
    }
}
