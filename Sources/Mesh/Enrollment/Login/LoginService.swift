// Issues short-lived certificates to CI jobs that show an OIDC token.

import CommandSupport
import Digests
import FoundationEssentials
import Gossip
package import HTTPMessages
import HTTPTypes
package import Logging
package import MeshPolicy
package import NodeState
import OIDC
import PKI
package import PeerConnections
import Settings
import SystemPackage
package import Transport

/// It stores nothing, so each node with the CA key and the same policy answers alike.
package struct LoginService: HTTPService {
    private let next: any HTTPService
    private let policy: PolicyKeeper
    /// Whether `next` may get requests without a certificate.
    private let acceptsJoins: Bool
    private let authority: MeshAuthority
    private let verifier: TokenVerifier
    private let view: MeshView
    private let denied: DeniedPeers
    private let refusals: Refusals
    private let logger: Logger

    /// Nil for a node without the CA key.
    package init?(
        before next: any HTTPService, _ policy: PolicyKeeper, _ view: MeshView, denied: DeniedPeers, refusals: Refusals,
        logger: Logger
    ) throws {
        guard let tls = policy.settings.tls, let key = tls.authorityKey else { return nil }
        authority = try MeshAuthority(certificate: FilePath(tls.authority), key: FilePath(key))
        let audience = authority.certificate.fingerprint
        verifier = TokenVerifier(audience: audience, environment: ProcessInfo.processInfo.environment, logger: logger)
        self.next = next
        self.policy = policy
        self.view = view
        self.denied = denied
        self.refusals = refusals
        self.logger = logger
        acceptsJoins = tls.enrollment != nil
        try policy.follow { [verifier] settings in
            if settings.login != nil { logger.notice("accepting OIDC logins", metadata: ["audience": "\(audience)"]) }
            return verifier.replaceIssuers(by: settings.login?.issuers ?? [])
        }
    }

    package func answer(_ request: ServedRequest) async -> ServedResponse {
        guard request.caller.certificate == nil, policy.settings.login != nil else { return await next.answer(request) }
        do {
            switch (request.head.method, String(request.path)) {
            case (.post, JoinPath.loginAuthority):
                _ = try await Self.body(of: request) as AuthorityQuery
                return try JoinTransport.json(
                    AuthorityResponse(authority: authority.certificate.pem, caller: request.caller.host))
            case (.post, JoinPath.loginStanding): return try JoinTransport.json(await standing(Self.body(of: request)))
            case (.post, JoinPath.login):
                return try JoinTransport.json(await logIn(Self.body(of: request), from: request.caller))
            case _ where acceptsJoins: return await next.answer(request)
            default:
                // Not final: behind a load balancer, a retry may reach the first node.
                refusals.note(.certificateMissing, of: request.caller.address, "the request is not a login")
                return .text(.conflict, "it does not accept join tokens: use the address that `weft mesh init` printed")
            }
        } catch let refusal as LoginRefusal {
            refusals.note(.login, of: request.caller.address, refusal.description)
            return .text(refusal.isTransient ? .serviceUnavailable : .forbidden, refusal.description)
        } catch {
            if !Task.isCancelled { logger.error("cannot process a login", metadata: ["reason": "\(error)"]) }
            return .text(.internalServerError, "the node can't issue certificates: see its log")
        }
    }

    private static func body<Value: Decodable>(of request: ServedRequest) async throws -> Value {
        do { return try await JoinTransport.body(of: request) } catch { throw LoginRefusal(error.description) }
    }

    private func standing(_ query: StandingQuery) throws -> StandingResponse {
        guard let der = Hexadecimal.bytes(query.certificate), authority.certificate.hasSigned(der),
            let peer = try? CertifiedPeer(der: der)
        else { throw LoginRefusal("the certificate to check is not one of this mesh") }
        let standing: NodeStanding =
            denied.refusal(of: der) != nil ? .revoked : peer.name == policy.settings.name ? .own : .other
        let signature = try standing.signature(of: der, nonce: query.nonce, by: authority)
        return StandingResponse(standing: standing, signature: Hexadecimal.text(signature))
    }

    private func logIn(_ request: LoginRequest, from caller: Caller) async throws -> LoginResponse {
        let grant = try await verifier.grant(for: request.token, denied: denied.current)
        let name = grant.subject.name
        let buildClass = grant.subject.classes[0]
        guard let wanted = try? CertificateRequest(der: Hexadecimal.bytes(request.request) ?? []) else {
            throw LoginRefusal("the certificate request is malformed, or not signed with its key")
        }
        guard !view.rows.contains(where: { $0.name.text == name }) else {
            throw LoginRefusal("`\(name)` is the name of a node: set another `name` in the rule")
        }
        let issued = try authority.issue(
            grant.subject, to: wanted.publicKey, serialTag: grant.serialTag, seconds: grant.seconds, now: Clock.seconds)
        if let reason = denied.refusal(of: issued.der) { throw LoginRefusal(reason) }
        logger.notice(
            "a job logged in",
            metadata: [
                "peer": "\(name)", "class": "\(buildClass)", "job": "\(grant.subject.job?.link ?? "")",
                "from": "\(caller.host)", "scope": "\(grant.subject.scope?.id ?? "")",
                "serial": "\(issued.peer.serial)", "until": "\(Clock.text(issued.peer.notAfter))",
            ])
        return LoginResponse(
            certificate: issued.pem, builder: policy.settings.login?.builder(for: buildClass).map(describe))
    }

    /// A missing CA file must not fail the logins of jobs that use no builder.
    private func describe(_ builder: LoginSettings.Builder) -> LoginBuilder {
        var pem: String?
        do { pem = try builder.authority.map { try CertificateFiles.certificates(in: FilePath($0)) } } catch {
            logger.warning("cannot read the CA of a server for buildx", metadata: ["reason": "\(error)"])
        }
        return LoginBuilder(address: "\(builder.address)", authority: pem)
    }
}
