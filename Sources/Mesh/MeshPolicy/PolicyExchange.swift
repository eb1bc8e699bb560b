// Both ends of the requests about the policy (MeshInternals.md#the-policy).
import FoundationEssentials
package import HTTPMessages
import HTTPTypes
import Linux
package import NodeState
import PKI
package import PeerConnections
package import RPC
import Settings
import Transport

/// No peer is trusted, since the mesh's authority signs each policy. Only nodes and administrators get one: a job is not to
/// learn the rules.
package struct PolicyExchange: Sendable {
    /// A node that runs, and has answered with an error.
    struct Refusal: Error, CustomStringConvertible { let description: String }

    /// JSON may spell a byte with six, and a status has the policy twice.
    private static let bytesMax = 4 << 20
    private static let timeout = Duration.seconds(10)

    private let links: PeerLinks

    package init(_ links: PeerLinks) { self.links = links }

    /// Keeps a node's policy and those of its peers the same, until the task is cancelled.
    package func run(_ keeper: PolicyKeeper, nodes: @escaping @Sendable () -> [PeerAddress]) async {
        let spreading = AntiEntropy(nodes: nodes) { node in
            guard let newer = try? await exchange(keeper.signed, with: node) else { return }
            try? await onOwnThread { _ in keeper.take(newer) }
        }
        await spreading.run(subscribe: keeper.listen)
    }

    /// Sends `own` if the node has an older one. Returns the node's if that is newer, unverified.
    @discardableResult
    func exchange(_ own: SignedPolicy?, with node: PeerAddress) async throws -> String? {
        var head = HTTPRequest.peer(.post, PeerPath.policy)
        head.headerFields[.policyVersion] = own?.version.description
        let (fields, bytes) = try await post(head, [], to: node)
        guard bytes.isEmpty else { return String(decoding: bytes, as: UTF8.self) }
        if let own, Self.isNewer(own, than: fields) { _ = try await post(head, Array(own.text.utf8), to: node) }
        return nil
    }

    func status(of node: PeerAddress, checking draft: PolicyDraft?) async throws -> PolicyStatus {
        let query = Array(try JSONEncoder().encode(PolicyQuery(draft: draft)))
        let (_, bytes) = try await post(.peer(.post, PeerPath.policyStatus), query, to: node)
        return try JSONDecoder().decode(PolicyStatus.self, from: Data(bytes))
    }

    private func post(_ head: HTTPRequest, _ bytes: [UInt8], to node: PeerAddress) async throws -> (HTTPFields, [UInt8])
    {
        let (answer, body) = try await links.connection(to: node).request(
            head, body: bytes.isEmpty ? nil : Body(bytes), deadline: Self.timeout)
        guard answer.status == .ok else { throw Refusal(description: await PeerLinks.text(of: body, answer)) }
        return (answer.headerFields, try await body.bytes(atMost: Self.bytesMax))
    }

    private static func isNewer(_ own: SignedPolicy, than fields: HTTPFields) -> Bool {
        fields[.policyVersion].flatMap { SignedPolicy.Version($0) }.map { $0 < own.version } ?? true
    }

    // MARK: The other side

    package static func answer(_ request: ServedRequest, from peer: PeerIdentity, _ keeper: PolicyKeeper) async
        -> ServedResponse
    {
        guard peer.role == .node || keeper.config.administrators.contains(where: { $0.names(peer) }) else {
            return .text(.forbidden, "permission denied: \(peer.name) is not in `administrators` in the node's config")
        }
        do {
            let bytes = try await request.body.bytes(atMost: bytesMax)
            var head = HTTPResponse(status: .ok)
            guard request.path == PeerPath.policy else {
                let draft = try JSONDecoder().decode(PolicyQuery.self, from: Data(bytes)).draft
                let status = try await onOwnThread { _ in keeper.status(checking: draft) }
                return ServedResponse(head, body: .bytes(Array(try JSONEncoder().encode(status))))
            }
            if !bytes.isEmpty { try await onOwnThread { _ in keeper.take(String(decoding: bytes, as: UTF8.self)) } }
            let own = keeper.signed
            head.headerFields[.policyVersion] = own?.version.description
            guard let own, isNewer(own, than: request.head.headerFields) else { return ServedResponse(head) }
            return ServedResponse(head, body: .bytes(Array(own.text.utf8)))
        } catch { return .text(.unprocessableContent, "\(error)") }
    }
}

extension HTTPField.Name {
    /// `SignedPolicy.Version` of the sender's policy; absent without one.
    fileprivate static let policyVersion = HTTPField.Name("weft-policy-version") ?? .eTag
}
