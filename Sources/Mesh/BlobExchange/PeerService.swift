// What a node answers on its peers listener: calls, blobs and files of contexts; only to certificates of its mesh.
import BlobStore
import Digests
package import HTTPMessages
import HTTPTypes
package import Logging
package import PeerConnections
package import RPC
package import Transport

package struct PeerService: HTTPService {
    package typealias CacheRoutes = @Sendable (ServedRequest, _ node: String) async -> ServedResponse

    private let system: MeshSystem
    private let blobs: BlobService
    private let uploads: UploadService?
    private let relay: RelayService?
    private let caches: CacheRoutes?
    private let access: ScopeAccess
    private let registry: any HTTPService
    private let denied: DeniedPeers
    private let refusals: Refusals
    private let logger: Logger
    /// The gate before this service fills the list.
    package var incompatible = IncompatibleHosts()
    /// Answers the requests about the mesh's policy.
    package var policy: (@Sendable (ServedRequest, PeerIdentity) async -> ServedResponse)?

    /// - Parameters:
    ///   - registry: answers under `/v2/`, to nodes.
    ///   - denied: whose certificates count no more.
    ///   - refusals: of the listener that this answers on.
    package init(
        system: MeshSystem, blobs: BlobService, uploads: UploadService? = nil, relay: RelayService? = nil,
        caches: CacheRoutes? = nil, access: ScopeAccess, registry: any HTTPService,
        denied: DeniedPeers, refusals: Refusals, logger: Logger
    ) {
        self.system = system
        self.blobs = blobs
        self.uploads = uploads
        self.relay = relay
        self.caches = caches
        self.access = access
        self.registry = registry
        self.denied = denied
        self.refusals = refusals
        self.logger = logger
    }

    package func answer(_ request: ServedRequest) async -> ServedResponse {
        let peer: PeerIdentity
        do {
            peer = try identify(request.caller)
        } catch {
            refusals.note(error.reason, of: request.caller.address, error.description)
            return .text(.forbidden, error.description)
        }
        let answer = await answer(request, peer)
        if let reason = Self.fault(answer.head.status) {
            refusals.note(reason, of: peer.name, "\(request.head.method) \(request.path.prefix(Self.shownBytesMax))")
        }
        return answer
    }

    /// Bytes of a path in the log.
    private static let shownBytesMax = 200

    /// What an answer says of the request; nil when nothing was wrong with it.
    private static func fault(_ status: HTTPResponse.Status) -> Refusals.Reason? {
        switch status {
        case .badRequest: .name
        case .unprocessableContent, .contentTooLarge: .body
        case .forbidden: .role
        default: nil
        }
    }

    private func answer(_ request: ServedRequest, _ peer: PeerIdentity) async -> ServedResponse {
        let reader = access.reader(for: peer)
        if let reader, let digest = Self.digest(readBy: request), await !reader.unreadable([digest]).isEmpty {
            return .text(.notFound, "\(digest) not found")
        }
        switch (request.head.method, String(request.path)) {
        case (_, let path) where path.contains("/../"): return .text(.badRequest, "the path must not contain ..")
        case (.post, PeerPath.calls): return calls(with: peer, request)
        case (.post, PeerPath.denied): return await DenialNews.answer(request, denied)
        case (.get, PeerPath.incompatible): return incompatible.answer(peer)
        case (.post, PeerPath.policy), (.post, PeerPath.policyStatus):
            return await policy?(request, peer) ?? .text(.notFound, "\(request.path) not found")
        case (.post, PeerPath.uploads), (.post, PeerPath.uploadLocks):
            return uploads?.answer(request, from: peer) ?? .text(.notFound, "\(request.path) not found")
        case (.get, PeerPath.relay), (.post, PeerPath.relay):
            return await relay?.answer(request, from: peer) ?? .text(.notFound, "\(request.path) not found")
        case (.post, PeerPath.caches), (.post, PeerPath.cacheOffers):
            guard peer.role == .node else { return .text(.forbidden, "only nodes may exchange cache mounts") }
            return await caches?(request, peer.name) ?? .text(.notFound, "\(request.path) not found")
        case (.post, PeerPath.files): return await blobs.takeFiles(request, from: reader)
        case (.post, PeerPath.wantedFiles):
            guard reader == nil else { return .text(.forbidden, "a job may not fetch the files of contexts") }
            return await blobs.sendFiles(request)
        case (.get, let path) where path.hasPrefix(PeerPath.blobs): return blobs.send(path, request)
        case (.put, let path) where path.hasPrefix(PeerPath.blobs): return await blobs.take(path, request, from: reader)
        case (.get, let path) where path.hasPrefix(PeerPath.parts): return blobs.sayParts(path, to: peer)
        case (.get, let path) where path.hasPrefix(PeerPath.partDigests): return blobs.sendPartDigests(path, to: peer)
        case (_, let path) where path.hasPrefix(PeerPath.registry):
            guard peer.role == .node else { return .text(.forbidden, "only nodes may pull here; use the registry") }
            return await registry.answer(request)
        default: return .text(.notFound, "\(request.path) not found")
        }
    }

    /// The layer or blob whose content the request would reveal.
    private static func digest(readBy request: ServedRequest) -> BlobDigest? {
        let path = String(request.path)
        if path == PeerPath.uploads { return UploadRequest(request.head)?.diffID }
        guard request.head.method == .get else { return nil }
        return [PeerPath.blobs, PeerPath.parts, PeerPath.partDigests].filter(path.hasPrefix)
            .compactMap { BlobDigest(path.dropFirst($0.count)) }.first
    }

    private struct Refused: Error {
        let reason: Refusals.Reason
        let description: String
    }

    private func identify(_ caller: Caller) throws(Refused) -> PeerIdentity {
        guard let certificate = caller.certificate else {
            throw Refused(reason: .certificateMissing, description: "a client certificate is required")
        }
        if let reason = denied.refusal(of: certificate) { throw Refused(reason: .denied, description: reason) }
        do { return try PeerIdentity(certificate: certificate) } catch {
            throw Refused(reason: .certificateForeign, description: "\(error)")
        }
    }

    /// The link lives as long as the exchange.
    private func calls(with peer: PeerIdentity, _ request: ServedRequest) -> ServedResponse {
        let system = system
        let denied = denied
        let logger = logger
        let certificate = request.caller.certificate
        return ServedResponse(
            HTTPResponse(status: .ok),
            body: .stream(length: nil) { writer in
                let link = BodyLink(peer: peer, incoming: request.body, outgoing: writer, executor: .ofRequest)
                let end = await system.serve(
                    link, isDenied: { certificate.flatMap { denied.refusal(of: $0) } != nil })
                logger.info("connection closed", metadata: ["peer": "\(peer.name)", "reason": "\(end)"])
            })
    }
}
