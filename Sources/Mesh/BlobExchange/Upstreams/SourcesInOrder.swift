// Asks peers and upstreams for what a registry lacks, each for what it is best asked for.
package import Digests
import Images
package import RegistryServer

/// What a digest names is the same everywhere, so the nearest is asked first: peers, and those that are distrusted after the
/// upstream. What a tag names now only its upstream knows; peers are asked where no upstream has the repo, or none can be
/// reached. A repo of the mesh's own is asked for at peers first: Docker Hub may have a stranger's by its name.
package struct SourcesInOrder: MissingContents {
    private let peers: any MissingContents
    private let upstreams: any MissingContents
    private let distrust: PeerPenalties
    private let isOwn: @Sendable (RepoName) -> Bool

    /// `isOwn`: clients push to it in the mesh.
    package init(
        peers: any MissingContents, upstreams: any MissingContents, distrust: PeerPenalties,
        isOwn: @escaping @Sendable (RepoName) -> Bool
    ) {
        self.peers = peers
        self.upstreams = upstreams
        self.distrust = distrust
        self.isOwn = isOwn
    }

    package func manifest(
        _ reference: ManifestReference, of repo: RepoName, known: BlobDigest?
    ) async throws -> MissingManifest {
        guard case .tag = reference else {
            return try await first([peers, upstreams], absent: .absent) { source in
                switch try await source.manifest(reference, of: repo, known: known) {
                case .absent, .gone: nil
                case let answer: answer
                }
            }
        }
        if isOwn(repo), let pushed = try await pushed(reference, repo, known) { return pushed }
        return try await first([upstreams, peers], absent: .absent) { source in
            switch try await source.manifest(reference, of: repo, known: known) {
            case .absent: nil
            case .gone: try await pushed(reference, repo, known) ?? .gone
            case let answer: answer
            }
        }
    }

    /// What a peer was sent, and has not from an upstream itself.
    private func pushed(
        _ reference: ManifestReference, _ repo: RepoName, _ known: BlobDigest?
    ) async throws -> MissingManifest? {
        switch try await peers.manifest(reference, of: repo, known: known) {
        case .absent, .gone, .found(_, _, _, isStale: true): nil
        case let answer: answer
        }
    }

    package func blob(
        _ digest: BlobDigest, of repo: RepoName, but refused: Set<MissingSource>
    ) async throws -> MissingBlob? {
        let distrusted = refused.union(distrust.peers.map { .peer($0) })
        if distrusted != refused, let found = try? await blob(digest, repo, but: distrusted) { return found }
        try Task.checkCancellation()
        return try await blob(digest, repo, but: refused)
    }

    private func blob(
        _ digest: BlobDigest, _ repo: RepoName, but refused: Set<MissingSource>
    ) async throws -> MissingBlob? {
        try await first([peers, upstreams], absent: nil) { try await $0.blob(digest, of: repo, but: refused) }
    }

    package var listSources: [ListSource] { peers.listSources }

    package func upstreamTags(of repo: RepoName, isNewList: Bool) async throws -> [String]? {
        try await upstreams.upstreamTags(of: repo, isNewList: isNewList)
    }

    package func upstreamReferrers(
        of subject: BlobDigest, in repo: RepoName, isNewList: Bool
    ) throws -> ListSource? {
        try upstreams.upstreamReferrers(of: subject, in: repo, isNewList: isNewList)
    }

    /// The first answer; the error of a source that could not be asked counts when no other one has an answer.
    private func first<Answer>(
        _ sources: [any MissingContents], absent: Answer, _ ask: (any MissingContents) async throws -> Answer?
    ) async throws -> Answer {
        var failure: (any Error)?
        for source in sources {
            do {
                if let answer = try await ask(source) { return answer }
            } catch {
                try Task.checkCancellation()
                failure = error
            }
        }
        if let failure { throw failure }
        return absent
    }

    package func gaveWrongBytes(_ digest: BlobDigest, source: MissingSource) async {
        switch source {
        case .peer: await peers.gaveWrongBytes(digest, source: source)
        case .upstream: await upstreams.gaveWrongBytes(digest, source: source)
        }
    }
}
