// Exchanges a join token and a certificate request for the certificates of a node or client.
import CommandSupport
import Digests
import Gossip
import MeshAdmin
import MeshPolicy
import NodeState
import PKI
import PeerConnections
import Settings
import Transport

struct Enroller: Sendable {
    /// Addresses in a config's `join`.
    private static let nodesMax = 8

    let directory: EnrollmentDirectory
    let authority: MeshAuthority
    let policy: PolicyKeeper
    let view: MeshView
    let denied: DeniedPeers

    var settings: NodeSettings { policy.settings }

    /// Blocks on the directory's lock and on the disk. A rejected request does not use up the token.
    func enroll(
        _ request: EnrollRequest, with token: JoinToken
    ) throws -> (response: EnrollResponse, peer: CertifiedPeer) {
        try directory.update { state in
            let now = Clock.seconds
            let record = try state.check(token, now: now)
            let grant = record.grant
            let (wanted, address) = try Self.parse(request, grant.role)
            let previous = try self.previous(request, wanted, grant, state.pool)
            var rule = self.rule(for: grant)
            if grant.isPool { rule.revoked = Set(denied.current.deniedNames) }
            rule.returning = previous?.name
            let subject = try rule.subject(
                grant, name: wanted.subject.name, isFixed: request.isNameFixed, host: address)
            if grant.name == nil, subject.name != previous?.name,
                settings.login?.rules(naming: subject.name).isEmpty == false
            {
                throw JoinRejection(
                    .name, "names like `\(subject.name)` are for jobs that log in: pass another with --name")
            }
            let old = subject.name == previous?.name ? previous : nil
            let seconds = grant.certificateDays.map { Int64(Int16(clamping: $0)) * MeshAuthority.day }
            let issued = try authority.issue(
                subject, to: wanted.publicKey, after: old, seconds: seconds ?? PeerRole.node.lifetime, now: now)
            if let reason = denied.current.isDenied(issued.peer) {
                throw JoinRejection(.denied, "`\(subject.name)` is revoked: \(reason)")
            }
            let ledger = grant.role == .voter ? try ledgerFiles(subject, request, now) : nil
            if let forgetAfter = grant.forgetAfter {
                try state.addWorker(subject.name, forgetAfter: forgetAfter)
            } else {
                state.use(
                    record, name: subject.name, address: address == nil ? nil : request.address, isRejoin: old != nil)
            }
            try directory.record(issued)
            let response = EnrollResponse(
                certificate: issued.pem, ledger: ledger, nodes: nodes(but: subject.name),
                config: grant.role == .client ? [:] : SharedConfig.values(of: settings, isOfPolicy: policy.isApplied),
                isPool: grant.isPool)
            return (response, issued.peer)
        }
    }

    func prove(_ request: MoveRequest) throws(JoinRejection) -> (wanted: CertificateRequest, old: CertifiedPeer) {
        guard let wanted = try? CertificateRequest(der: Hexadecimal.bytes(request.request) ?? []),
            let old = request.previous.peer(proving: wanted, by: authority.certificate)
        else { throw JoinRejection(.body, "the request is not signed with the key of a node's certificate") }
        return (wanted, old)
    }

    /// Blocks as `enroll` does. A node that joined needs no token for this.
    func move(_ old: CertifiedPeer, as wanted: CertificateRequest, from caller: String) throws -> IssuedCertificate {
        try directory.update { state in
            let members = view.rows.map { row in
                MoveRule.Member(
                    name: row.name.text, host: Endpoint(row.card.peerAddress).flatMap { try? HostAddress($0.host) },
                    state: row.state, isVoter: row.card.isVoter)
            }
            let rule = MoveRule(
                members: members, fixed: Set(state.growth.candidates + [settings.name]), denied: denied.current,
                now: Clock.seconds)
            let subject = try rule.subject(
                wanted.subject, after: old, isEnrolled: directory.isEnrolled(old),
                from: try? HostAddress(caller: caller))
            let issued = try authority.issue(
                subject, to: wanted.publicKey, after: old, seconds: PeerRole.node.lifetime, now: rule.now)
            try directory.record(issued)
            return issued
        }
    }

    /// Nil where the caller has no certificate, or its name has gone to another since.
    private func previous(
        _ request: EnrollRequest, _ wanted: CertificateRequest, _ grant: JoinGrant, _ pool: WorkerPool?
    ) throws -> CertifiedPeer? {
        guard let previous = request.previous, grant.role != .client else { return nil }
        guard let old = previous.peer(proving: wanted, by: authority.certificate) else {
            throw JoinRejection(.body, "the previous certificate is not this node's")
        }
        if let reason = denied.current.isDenied(old) {
            throw JoinRejection(.denied, "`\(old.name)` is revoked: \(reason)")
        }
        let recorded = try PeerRole.allCases.compactMap { try directory.files.predecessor($0, old.name) }.first
        // With a pool token, an old key does not bring back the identity of a permanent node.
        let isVoter = view.rows.contains { $0.name.text == old.name && $0.card.isVoter }
        if grant.isPool, isVoter || recorded != nil && pool?.contains(old.name) != true { return nil }
        let holder = try recorded ?? view.certificate(of: old.name).map { try CertifiedPeer(der: $0) }
        return holder?.isOfLineage(old.serial) == false ? nil : old
    }

    private static func parse(_ request: EnrollRequest, _ role: JoinRole) throws -> (CertificateRequest, HostAddress?) {
        guard let wanted = try? CertificateRequest(der: Hexadecimal.bytes(request.request) ?? []) else {
            throw JoinRejection(.body, "the certificate request is malformed, or not signed with its key")
        }
        guard role != .client else { return (wanted, nil) }
        guard let endpoint = request.address.flatMap({ Endpoint($0) }), !endpoint.isWildcard,
            let host = try? HostAddress(endpoint.host)
        else { throw JoinRejection(.body, "a node needs an address that its peers can connect to") }
        return (wanted, host)
    }

    private func ledgerFiles(
        _ voter: CertificateSubject, _ request: EnrollRequest, _ now: Int64
    ) throws -> EnrollResponse.Ledger {
        guard let ledger = try directory.files.ledgerAuthority() else {
            throw UsageError("\(directory.files.path) has no CA of the ledger")
        }
        do {
            let der = request.ledgerRequest.flatMap { Hexadecimal.bytes($0) } ?? []
            return .init(certificate: try ledger.issue(to: voter, request: der, now: now), authority: ledger.pem)
        } catch { throw JoinRejection(.body, "\(error)") }
    }

    private func rule(for grant: JoinGrant) -> AdmissionRule {
        let rows = view.rows
        // A worker must not stand in for a voter that is down.
        let hosts = rows.filter { $0.state.isPresent || grant.isPool && $0.card.isVoter }.compactMap { row in
            Endpoint(row.card.peerAddress).map { ($0.host, row.name.text) }
        }
        let reserved = settings.principals.compactMap {
            switch $0 {
            case .client(let name), .node(let name): name
            case .user, .ofClass, .anyone: String?.none
            }
        }
        return AdmissionRule(
            own: settings.name,
            holder: { name in
                rows.contains { $0.name.text == name }
                    ? .node
                    : PeerRole.allCases.first {
                        CertificateFiles.exists(directory.files.entry($0, name).files.certificate)
                    }
            }, reserved: Set(reserved), hosts: Dictionary(hosts) { first, _ in first })
    }

    /// This node, then voters: they are meant to stay.
    private func nodes(but name: String) -> [String] {
        let rows = view.rows.filter { $0.state.isPresent && ![name, settings.name].contains($0.name.text) }
        let others = (rows.filter(\.card.isVoter) + rows.filter { !$0.card.isVoter }).map(\.card.peerAddress)
        return Array(([settings.peers?.advertise.description].compactMap(\.self) + others).prefix(Self.nodesMax))
    }
}
