// Who is asked for what: peers for what they have, upstreams for what only they know.
import Digests
import Logging
import TestSupport
import Testing

@testable import BlobExchange
@testable import RegistryServer

let quiet = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

@Suite(.tags(.io)) struct `Sources in order` {
    private struct Asked: Error {}

    /// Has lists of tags, and fails at all else.
    private struct Lists: MissingContents {
        var listSources: [ListSource] = []
        var tags: [String]?
        var referrers: ListSource?
        /// Who has all blobs.
        var blobSource: MissingSource?
        var manifest: MissingManifest?

        func manifest(
            _ reference: ManifestReference, of repo: RepoName, known: BlobDigest?
        ) async throws -> MissingManifest {
            guard let manifest else { throw Asked() }
            return manifest
        }
        func blob(
            _ digest: BlobDigest, of repo: RepoName, but refused: Set<MissingSource>
        ) async throws -> MissingBlob? {
            guard let blobSource else { throw Asked() }
            return refused.contains(blobSource) ? nil : MissingBlob(size: 1, source: blobSource) { _, _ in }
        }
        func upstreamTags(of repo: RepoName, isNewList: Bool) async throws -> [String]? { tags }
        func upstreamReferrers(of subject: BlobDigest, in repo: RepoName, isNewList: Bool) throws -> ListSource? {
            referrers
        }
        func gaveWrongBytes(_ digest: BlobDigest, source: MissingSource) async {}
    }

    @Test func `ask peers for lists, and the upstream for what it alone knows`() async throws {
        let peers = Lists(listSources: [ListSource(.peer("b")) { _, _ in nil }], tags: ["of a peer"])
        let upstream = ListSource(.upstream("u")) { _, _ in nil }
        let upstreams = Lists(listSources: [upstream], tags: ["v1"], referrers: upstream)
        let sources = SourcesInOrder(
            peers: peers, upstreams: upstreams, distrust: PeerPenalties(logger: quiet), isOwn: { _ in false })
        #expect(sources.listSources.map(\.source) == [.peer("b")])
        let repo = try #require(RepoName("app"))
        #expect(try await sources.upstreamTags(of: repo, isNewList: true) == ["v1"])
        let found = try sources.upstreamReferrers(of: BlobDigest(of: []), in: repo, isNewList: true)
        #expect(found?.source == .upstream("u"))
    }

    @Test(arguments: [
        (isOwn: true, isStale: false, source: "b"), (true, true, "u"), (false, false, "u"),
    ])
    func `ask a peer first for what was pushed to the mesh's own repo`(
        isOwn: Bool, isStale: Bool, source: String
    ) async throws {
        func found(_ source: MissingSource, isStale: Bool = false) -> Lists {
            Lists(manifest: .found(bytes: [], contentType: nil, source: source, isStale: isStale))
        }
        let sources = SourcesInOrder(
            peers: found(.peer("b"), isStale: isStale), upstreams: found(.upstream("u")),
            distrust: PeerPenalties(logger: quiet), isOwn: { _ in isOwn })
        let repo = try #require(RepoName("shop"))
        let answer = try await sources.manifest(.tag("latest"), of: repo, known: nil)
        guard case .found(_, _, let first, _) = answer else { throw Asked() }
        #expect("\(first)".hasSuffix(source))
    }

    @Test(arguments: [true, false])
    func `believe no memory of a tag that its upstream has no more`(isStale: Bool) async throws {
        let remembered = Lists(manifest: .found(bytes: [], contentType: nil, source: .peer("b"), isStale: isStale))
        let sources = SourcesInOrder(
            peers: remembered, upstreams: Lists(manifest: .gone), distrust: PeerPenalties(logger: quiet),
            isOwn: { _ in false })
        let answer = try await sources.manifest(.tag("bad"), of: try #require(RepoName("app")), known: nil)
        if case .found = answer { #expect(!isStale) } else { #expect(isStale) }
    }

    @Test func `ask a peer that is distrusted after the upstream`() async throws {
        let distrust = PeerPenalties(logger: quiet)
        let sources = SourcesInOrder(
            peers: Lists(blobSource: .peer("b")), upstreams: Lists(blobSource: .upstream("u")), distrust: distrust,
            isOwn: { _ in false })
        let repo = try #require(RepoName("app"))
        func source(but refused: Set<MissingSource> = []) async throws -> MissingSource? {
            try await sources.blob(BlobDigest(of: []), of: repo, but: refused)?.source
        }
        #expect(try await source() == .peer("b"))
        distrust.note(.wrongBytes, of: "b", "rotten")
        #expect(try await source() == .upstream("u"))
        #expect(try await source(but: [.upstream("u")]) == .peer("b"))
        #expect(try await source(but: [.upstream("u"), .peer("b")]) == nil)
    }
}
