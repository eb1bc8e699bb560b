// What a node answers on its peers listener: calls, blobs and files of contexts; only to certificates of its mesh.
import BlobStore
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
    package var refreshes: (@Sendable (ServedRequest) async -> ServedResponse)?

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
        let path = String(request.path)
        guard !path.contains("/../") else { return .text(.badRequest, "the path must not contain ..") }
        let notFound = ServedResponse.text(.notFound, "\(path) not found")
        guard let route = PeerRoute(request.head.method, path) else { return notFound }
        switch route.access {
        case .members: break
        case .nodes: guard peer.role == .node else { return .text(.forbidden, route.refusal) }
        case .readersOfAll: guard reader == nil else { return .text(.forbidden, route.refusal) }
        case .readers:
            if let reader, let digest = route.digest(in: request), await !reader.unreadable([digest]).isEmpty {
                return .text(.notFound, "\(digest) not found")
            }
        }
        switch route {
        case .calls: return calls(with: peer, request)
        case .denied: return await DenialNews.answer(request, denied)
        case .incompatible: return incompatible.answer(peer)
        case .policy: return await policy?(request, peer) ?? notFound
        case .upload, .uploadLock: return uploads?.answer(request, from: peer) ?? notFound
        case .relay: return await relay?.answer(request, from: peer) ?? notFound
        case .caches: return await caches?(request, peer.name) ?? notFound
        case .refreshes: return await refreshes?(request) ?? notFound
        case .putFiles: return await blobs.takeFiles(request, from: reader)
        case .getFiles: return await blobs.sendFiles(request)
        case .getBlob: return blobs.send(path, request)
        case .putBlob: return await blobs.take(path, request, from: reader)
        case .parts: return blobs.sayParts(path, to: peer)
        case .partDigests: return blobs.sendPartDigests(path, to: peer)
        case .registry: return await registry.answer(request)
        }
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
