// What the first node answers to hosts without a certificate: its CA certificate, and certificates for join tokens.
import CommandSupport
import Gossip
package import HTTPMessages
import HTTPTypes
import Linux
package import Logging
import MeshAdmin
package import MeshPolicy
package import NodeState
import PKI
package import PeerConnections
import Settings
package import Transport

package struct JoinService: HTTPService {
    /// Jobs recognize a first node without `login` by this text.
    static let unknownPathText = "a client certificate is required"

    private let peers: any HTTPService
    private let enroller: Enroller
    private let refusals: Refusals
    private let logger: Logger

    /// - Parameter peers: answers everybody who has a certificate.
    package init(
        before peers: any HTTPService, _ directory: EnrollmentDirectory, _ policy: PolicyKeeper, _ view: MeshView,
        denied: DeniedPeers, refusals: Refusals, logger: Logger
    ) throws {
        enroller = Enroller(
            directory: directory, authority: try directory.files.authority(), policy: policy, view: view,
            denied: denied)
        self.peers = peers
        self.refusals = refusals
        self.logger = logger
    }

    package func answer(_ request: ServedRequest) async -> ServedResponse {
        guard request.caller.certificate == nil else { return await peers.answer(request) }
        do {
            switch (request.head.method, String(request.path)) {
            case (.post, JoinPath.authority):
                return try authority(await JoinTransport.body(of: request), request.caller)
            case (.post, JoinPath.probe): return try await probe(JoinTransport.body(of: request))
            case (.post, JoinPath.enroll): return try await enroll(JoinTransport.body(of: request), request.caller)
            case (.post, JoinPath.move): return try await move(JoinTransport.body(of: request), request.caller)
            default: throw JoinRejection(.certificateMissing, Self.unknownPathText)
            }
        } catch let rejection as JoinRejection {
            refusals.note(rejection.reason, of: request.caller.address, rejection.description)
            return .text(rejection.isTransient ? .conflict : .forbidden, rejection.description)
        } catch {
            logger.error("cannot process a join request", metadata: ["reason": "\(error)"])
            return .text(.internalServerError, "the node can't issue certificates: see its log")
        }
    }

    private func authority(_ query: AuthorityQuery, _ caller: Caller) throws -> ServedResponse {
        try requireOwn(query.fingerprint)
        return try JoinTransport.json(
            AuthorityResponse(
                authority: enroller.authority.certificate.pem, caller: caller.host))
    }

    private func check(_ text: String) throws -> (token: JoinToken, record: TokenRecord) {
        guard let token = try? JoinToken(text) else {
            throw JoinRejection(.tokenUnknown, "the join token is malformed")
        }
        try requireOwn(token.fingerprint)
        return (token, try enroller.directory.read().check(token, now: Clock.seconds))
    }

    private func probe(_ request: ProbeRequest) async throws -> ServedResponse {
        guard try check(request.token).record.grant.role != .client else {
            throw JoinRejection(.role, "a client has no port to connect to")
        }
        let isVoter = enroller.view.rows.contains { $0.name.text == enroller.settings.name && $0.card.isVoter }
        return try JoinTransport.json(await PortProbe.answer(request, isVoter: isVoter))
    }

    private func enroll(_ request: EnrollRequest, _ caller: Caller) async throws -> ServedResponse {
        // Without the lock first: only the holder of a good token gets a thread.
        let (token, record) = try check(request.token)
        let (response, peer) = try await onOwnThread { [enroller] _ in try enroller.enroll(request, with: token) }
        logger.notice(
            "a host joined with a token",
            metadata: [
                "peer": "\(peer.name)", "role": "\(token.role.rawValue)", "class": "\(record.grant.buildClass)",
                "token": "\(record.id)", "from": "\(caller.host)", "serial": "\(peer.serial)",
            ])
        return try JoinTransport.json(response)
    }

    private func move(_ request: MoveRequest, _ caller: Caller) async throws -> ServedResponse {
        // As for a token: only the holder of a node's key gets a thread.
        let (wanted, old) = try enroller.prove(request)
        let issued = try await onOwnThread { [enroller] _ in try enroller.move(old, as: wanted, from: caller.host) }
        logger.notice(
            "a node has a new address",
            metadata: ["peer": "\(old.name)", "address": "\(caller.host)", "serial": "\(issued.peer.serial)"])
        return try JoinTransport.json(MoveResponse(certificate: issued.pem))
    }

    private func requireOwn(_ fingerprint: String) throws(JoinRejection) {
        guard fingerprint != enroller.authority.certificate.fingerprint else { return }
        throw JoinRejection(.tokenForeign, "the join token is of another mesh: check the address and the token")
    }
}
