// Sets up a node with a join token: at its first start, and again when its certificate no longer fits.
import CommandSupport
import Enrollment
import Logging
import NodeState
import PKI
import SystemPackage

struct JoiningNode {
    let variables: NodeVariables
    let first: PeerAddress
    let logger: Logger

    func prepare(_ known: SetupState.Membership?) async throws {
        let inherits = try variables.flag("INHERIT") ?? true
        let membership = try await renew(known)
        let node = try variables.installation(at: HostAddress(membership.host))
        let seed = first.description
        let nodes = [seed] + membership.nodes.filter { $0 != seed }
        let values = membership.config.filter { inherits || $0.key == "ledger.voters" }.merging(
            variables.configValues(isVoter: membership.isVoter)
        ) { $1 }
        try node.regenerate(name: membership.name, isVoter: membership.isVoter, values, nodes: nodes)
    }

    private func renew(_ known: SetupState.Membership?) async throws -> SetupState.Membership {
        guard var known else { return try await enroll(nil, nil) }
        let files = PeerFiles(folder: variables.directory, name: known.name)
        let pair = try files.readPair()
        let certified = pair.certificate.leaf.subject.addresses
        // A node that moved while it ran has the new address only in its certificate.
        if !certified.contains(try HostAddress(known.host)), let moved = certified.first(where: HostNetwork.isOwn) {
            known.host = moved.description
        }
        if let reason = try staleness(known, pair.certificate.leaf) {
            do { return try await enroll(known, pair) } catch let error as UsageError {
                if let moved = try await move(known, files) { return moved }
                throw UsageError("\(known.name) has to join again, as \(reason): \(error)")
            }
        }
        guard known.isPool else { return known }
        // It may have been forgotten, and its name given to another.
        do { return try await enroll(known, pair) } catch {
            logger.warning("starting with the stored certificate", metadata: ["reason": "\(error)"])
            return known
        }
    }

    /// Takes the host's new address without a token. Nil where the node may not.
    private func move(_ known: SetupState.Membership, _ files: PeerFiles) async throws -> SetupState.Membership? {
        guard !known.isVoter else { return nil }
        let authority = try AuthorityCertificate(file: variables.directory.appending(AuthorityCertificate.fileName))
        let client = MoveClient(first, authority)
        do {
            let address = try await client.ownAddress()
            guard try variables.address().map({ $0 == address }) ?? HostNetwork.isOwn(address) else { return nil }
            try await client.certify(address, in: files)
            var moved = known
            moved.host = address.description
            try SetupState(moved).write(to: variables.directory)
            return moved
        } catch is UsageError { return nil }
    }

    /// Nil while the certificate fits.
    private func staleness(_ known: SetupState.Membership, _ certificate: CertifiedPeer) throws -> String? {
        let host = try HostAddress(known.host)
        guard try variables.address().map({ $0 == host }) ?? HostNetwork.isOwn(host),
            certificate.subject.addresses.contains(host)
        else { return "its address is no longer \(host)" }
        return certificate.validity(at: Clock.seconds) == .expired ? "its certificate has expired" : nil
    }

    private func enroll(_ known: SetupState.Membership?, _ pair: PeerPair?) async throws -> SetupState.Membership {
        let token = try JoinToken(variables.token())
        try check(token, known)
        let given = try variables.address()
        let client = try await JoinClient(first, token)
        let node = try variables.installation(
            at: given ?? MeshJoin.ownAddress(seenAs: client.ownAddress, option: "$WEFT_NODE_ADDRESS"))
        let isVoter = token.role == .voter
        try node.checkHost(node.parse(node.configText(name: variables.name, isVoter: isVoter, [:])))
        let enrolled = try await client.enroll(
            name: variables.name, isNameFixed: false, address: node.address, previous: pair)
        let name = enrolled.issued.peer.name
        let response = enrolled.response
        try MeshJoin.writeLedgerFiles(enrolled, to: node.directory)
        try ClientConfig(issued: enrolled.issued, key: enrolled.key, authority: client.authority)
            .writeCertificates(to: node.directory)
        let membership = SetupState.Membership(
            name: name, host: node.host.description, isVoter: isVoter, isPool: response.isPool,
            nodes: response.nodes, config: response.config.filter { SharedConfig.keys.contains($0.key) })
        try SetupState(membership).write(to: node.directory)
        logger.notice("joined the mesh as \(name)", metadata: ["address": "\(node.address)"])
        return membership
    }

    private func check(_ token: JoinToken, _ known: SetupState.Membership?) throws {
        let role: JoinRole = known?.isVoter ?? (token.role == .voter) ? .voter : .node
        guard token.role == role else {
            throw UsageError(
                "the token is a \(token.role.rawValue)'s: create one with `weft mesh token create \(role.rawValue)`")
        }
        let path = variables.directory.appending(AuthorityCertificate.fileName)
        guard CertificateFiles.exists(path), try AuthorityCertificate(file: path).fingerprint != token.fingerprint
        else { return }
        throw UsageError("\(variables.directory) belongs to another mesh than the token: delete it to change the mesh")
    }
}
