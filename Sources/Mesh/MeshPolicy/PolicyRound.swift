// `weft mesh policy`: asks all members about their policy, and signs and sends them the next one.
import CommandSupport
package import MeshAccess
package import MeshAdmin
import MeshProtocol
import NodeState
import PKI
import PeerConnections
import Settings
import SystemPackage
import Tasks

package struct PolicyRound: Sendable {
    private static let callsMax = 32

    private let client: MeshClient
    private let members: [MemberRow]
    private let authority: AuthorityCertificate

    package init(_ client: MeshClient) async throws {
        self.client = client
        members = try await client.desk().members().rows.filter { $0.state != .left }
        authority = try AuthorityCertificate(file: FilePath(client.settings.authority))
    }

    /// Throws if no node answers.
    package func survey(checking draft: PolicyDraft? = nil) async throws -> PolicySurvey {
        try await ask { try await $0.status(of: $1, checking: draft) }
    }

    /// Signs the draft, unless the mesh has it already. Returns when the nodes that answer have it in force.
    ///
    /// - Parameter draft: nil returns the nodes to their own configs.
    package func apply(_ draft: PolicyDraft?, after survey: PolicySurvey, signedIn directory: AuthorityDirectory)
        async throws -> PolicySurvey
    {
        try survey.requireConsent()
        let signed = try sign(draft, after: survey.newest, in: directory)
        let result: PolicySurvey
        do {
            result = try await ask { exchange, node in
                try await exchange.exchange(signed, with: node)
                return try await exchange.status(of: node, checking: nil)
            }
        } catch let error as UsageError {
            throw UsageError("the policy is signed, and may still come into force: repeat the command. \(error)")
        }
        guard let newest = result.newest, newest.version > signed.version else { return result }
        throw UsageError("another policy was applied at the same time, and is in force: see `weft mesh policy show`")
    }

    /// The CA's copy counts too: nodes that do not answer now may have it.
    private func sign(_ draft: PolicyDraft?, after known: SignedPolicy?, in directory: AuthorityDirectory) throws
        -> SignedPolicy
    {
        let signer = try directory.authority()
        guard signer.certificate.fingerprint == authority.fingerprint else {
            throw UsageError("\(directory.path) is the CA of another mesh: check --dir and --mesh")
        }
        let file = directory.path.appending(SignedPolicy.fileName)
        return try CertificateFiles.withLock(FilePath(file.string + ".lock")) {
            let copy = try CertificateFiles.readIfPresent(file).flatMap { SignedPolicy($0, by: authority) }
            let last = [known, copy].compactMap(\.self).max { $0.version < $1.version }
            let source = draft?.source ?? ""
            let isKept =
                last?.source == source && last?.yaml.map { Array($0.utf8) } == draft.map { Array($0.yaml.utf8) }
            let number = max(Clock.seconds, (last?.version.number ?? 0) + 1)
            guard
                let next = try isKept
                    ? last : SignedPolicy(signing: draft?.yaml, from: source, number: number, by: signer)
            else { throw UsageError("the policy's path has a line break: rename the file") }
            try CertificateFiles.write(next.text, to: file, isSecret: true, replaces: true)
            return next
        }
    }

    private func ask(_ call: @escaping @Sendable (PolicyExchange, PeerAddress) async throws -> PolicyStatus)
        async throws -> PolicySurvey
    {
        let exchange = PolicyExchange(client.links)
        let nodes = try await mapBounded(members, atOnce: Self.callsMax) { member in
            var answer = Result<PolicyStatus, any Error>.failure(TransientNodeError("it is \(member.state)"))
            if let place = NodePlace(member) {
                do { answer = .success(try await call(exchange, place.address)) } catch { answer = .failure(error) }
            }
            return PolicySurvey.Node(name: member.name, address: member.peerAddress, answer: answer)
        }
        let survey = PolicySurvey(nodes, authority)
        guard !nodes.contains(where: { $0.status != nil }) else { return survey }
        let reasons = survey.rows.map { "\n  \($0.name): " + $0.problems.joined() }
        throw UsageError("no node answers questions about the policy:" + reasons.joined())
    }
}
