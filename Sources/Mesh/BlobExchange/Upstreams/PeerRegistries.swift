// What a node's registry lacks and its peers may have: asked for over their peers listeners, nearest first.
package import Digests
import Gossip
import HTTPMessages
import HTTPTypes
import Images
import MeshProtocol
import NodeState
package import PeerConnections
package import RegistryServer
import Transport

package struct PeerRegistries: MissingContents {
    private let links: PeerLinks
    private let nodes: @Sendable () -> [PeerLayers.Holder]
    private let beliefs: any ContentLocator
    private let distrust: PeerPenalties

    /// Peers that are asked.
    private static let askedMax = 16

    struct Unreachable: Error, CustomStringConvertible {
        let description: String
    }

    /// - Parameters:
    ///   - nodes: those that live, nearest first.
    ///   - beliefs: which of them hold what, as gossip has it.
    ///   - distrust: who gave wrong bytes, here or to others of this process.
    package init(
        _ links: PeerLinks, beliefs: any ContentLocator, distrust: PeerPenalties,
        nodes: @escaping @Sendable () -> [PeerLayers.Holder]
    ) {
        self.links = links
        self.beliefs = beliefs
        self.distrust = distrust
        self.nodes = nodes
    }

    /// What a tag names where it was pushed; what another peer remembers of it only when nobody has more.
    package func manifest(
        _ reference: ManifestReference, of repo: RepoName, known: BlobDigest?
    ) async throws -> MissingManifest {
        var remembered = MissingManifest.absent
        for holder in distrust.last(nodes()).prefix(Self.askedMax) {
            guard let (head, body) = try await ask(holder, "/v2/\(repo)/manifests/\(reference)"), head.status == .ok,
                let bytes = try? await body.bytes(atMost: Manifest.bytesMax)
            else { continue }
            if case .digest(let digest) = reference, BlobDigest(of: bytes) != digest {
                distrust.note(.wrongBytes, of: holder.name, "manifest \(digest) does not match its digest")
                continue
            }
            let isStale = head.headerFields[.warning] != nil
            if let known, !isStale, BlobDigest(of: bytes) == known { return .unchanged }
            let type = head.headerFields[.contentType].flatMap { MediaType($0) }
            let found = MissingManifest.found(
                bytes: bytes, contentType: type, source: .peer(holder.name), isStale: isStale)
            if !isStale { return found }
            if case .absent = remembered { remembered = found }
        }
        return remembered
    }

    package func blob(
        _ digest: BlobDigest, of repo: RepoName, but refused: Set<MissingSource>
    ) async throws -> MissingBlob? {
        let order = await beliefs.order(nodes(), for: HeldDigest(blob: digest), othersMax: Self.askedMax)
        for holder in distrust.last(order) where !refused.contains(.peer(holder.name)) {
            let path = "/v2/\(repo)/blobs/\(digest)"
            guard let (head, body) = try await ask(holder, path, .head) else { continue }
            body.abandon()
            guard head.status == .ok, let size = head.headerFields[.contentLength].flatMap({ Int64($0) }) else {
                continue
            }
            return MissingBlob(size: size, source: .peer(holder.name)) { offset, take in
                do {
                    try await fetch(path, of: holder, from: offset, take)
                } catch TransportFailure.slow {
                    distrust.note(.slow, of: holder.name, "blob \(digest)")
                    throw SlowSource("\(holder.name) is too slow")
                }
            }
        }
        return nil
    }

    private func fetch(
        _ path: String, of holder: PeerLayers.Holder, from offset: Int64, _ take: ([UInt8]) async throws -> Void
    ) async throws {
        var head = HTTPRequest.peer(.get, path)
        if offset > 0 { head.headerFields[.range] = "bytes=\(offset)-" }
        let (answer, body) = try await links.stream(to: holder.address).request(head, pace: PeerTimeouts.bytes)
        guard answer.status.kind == .successful else {
            throw Unreachable(description: "\(holder.name) returned HTTP \(answer.status.code)")
        }
        defer { body.abandon() }
        while let piece = try await body.next() { try await take(piece) }
    }

    package var listSources: [ListSource] {
        nodes().prefix(Self.askedMax).map { holder in
            ListSource(.peer(holder.name)) { try await list(of: holder, $0, bytesMax: $1) }
        }
    }

    private func list(of holder: PeerLayers.Holder, _ path: String, bytesMax: Int) async throws -> ListAnswer? {
        let (head, body) = try await links.stream(to: holder.address).request(
            .peer(.get, path), deadline: PeerTimeouts.registryTimeMax)
        defer { body.abandon() }
        switch head.status {
        case .ok:
            return ListAnswer(
                bytes: try await body.bytes(atMost: bytesMax), hasMore: head.headerFields[.link] != nil)
        case .notFound: return nil
        default: throw Unreachable(description: "it returned HTTP \(head.status.code)")
        }
    }

    /// Peers have no upstreams for this node.
    package func upstreamTags(of repo: RepoName, isNewList: Bool) async throws -> [String]? { nil }

    package func upstreamReferrers(
        of subject: BlobDigest, in repo: RepoName, isNewList: Bool
    ) throws -> ListSource? { nil }

    package func gaveWrongBytes(_ digest: BlobDigest, source: MissingSource) async {
        if case .peer(let name) = source { distrust.note(.wrongBytes, of: name, "blob \(digest)") }
    }

    /// Nil when the peer can't be asked.
    private func ask(
        _ holder: PeerLayers.Holder, _ path: String, _ method: HTTPRequest.Method = .get
    ) async throws -> (HTTPResponse, Body)? {
        do {
            var head = HTTPRequest.peer(method, path)
            head.headerFields[.accept] = "*/*"
            return try await links.stream(to: holder.address).request(head, deadline: PeerTimeouts.registryTimeMax)
        } catch is CancellationError {
            throw CancellationError()
        } catch { return nil }
    }
}

/// Nodes of the mesh may pull from each other all that was pushed or fetched, and nothing more.
package struct NodeRights: RegistryRights {
    package init() {}

    package func may(_ action: RegistryAction, _ repo: RepoName?, _ asker: RegistryAsker) async -> RightsAnswer {
        action == .pull ? .allowed : .denied(reason: "peers have pull access only")
    }

    package func mayReadLocalImages(_ asker: RegistryAsker) -> Bool { false }

    package func token(for asker: RegistryAsker) async -> RegistryToken? { nil }
}
