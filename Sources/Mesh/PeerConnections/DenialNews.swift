// How the newest deny list comes to everybody: peers compare the numbers of theirs, and who has the older one gets the other.
package import HTTPMessages
import HTTPTypes
package import NodeState
import PKI
import Transport

/// One request to `PeerPath.denied`: its head says the number of the caller's list, its body may be the list; the answer says
/// the number of the peer's, and is the list when that is newer. No peer is trusted: the mesh's authority signs the lists.
/// Peers that both send `Revocations.digest` exchange all their lists when it differs.
package struct DenialNews: Sendable {
    private let denied: DeniedPeers
    private let links: PeerLinks
    private let nodes: @Sendable () -> [PeerAddress]

    /// - Parameter nodes: those that may be asked.
    package init(_ denied: DeniedPeers, _ links: PeerLinks, nodes: @escaping @Sendable () -> [PeerAddress]) {
        self.denied = denied
        self.links = links
        self.nodes = nodes
    }

    private var spreading: AntiEntropy { AntiEntropy(nodes: nodes) { await compare(with: $0) } }

    /// Runs until the task is cancelled.
    package func run() async { await spreading.run(subscribe: denied.hear) }

    /// Compares with all of `nodes` at once; returns when all have answered, or after a timeout.
    package func compare(with nodes: [PeerAddress]) async { await spreading.exchange(withAll: nodes) }

    /// False when the node can't be asked, or lacks the newest list afterwards.
    @discardableResult
    package func compare(with node: PeerAddress) async -> Bool {
        do {
            let connection = try await links.connection(to: node)
            let peer = try await ask(over: connection, sending: nil)
            let own = denied.signed
            guard let text = peer.missing(from: own) else { return true }
            return try await ask(over: connection, sending: text).number >= own.newest?.number ?? 0
        } catch { return false }
    }

    /// What a peer says that it has.
    private struct Summary {
        let number: Int64
        let digest: String?

        init(_ fields: HTTPFields) {
            number = fields[.denialNumber].flatMap { Int64($0) } ?? 0
            digest = fields[.denialDigest]
        }

        static func write(_ own: Revocations, to fields: inout HTTPFields) {
            fields[.denialNumber] = String(own.newest?.number ?? 0)
            fields[.denialDigest] = own.digest
        }

        func missing(from own: Revocations) -> String? {
            own.newest == nil || digest == own.digest ? nil : own.text
        }
    }

    private func ask(over connection: PeerConnection, sending text: String?) async throws -> Summary {
        var head = HTTPRequest.peer(.post, PeerPath.denied)
        Summary.write(denied.signed, to: &head.headerFields)
        let (answer, body) = try await connection.request(
            head, body: text.map { Body(Array($0.utf8)) }, deadline: PeerTimeouts.questionTimeMax)
        guard answer.status == .ok else {
            throw TransientNodeError(await PeerLinks.text(of: body, answer))
        }
        let bytes = try await body.bytes(atMost: Revocations.bytesMax)
        if !bytes.isEmpty { denied.take(String(decoding: bytes, as: UTF8.self)) }
        return Summary(answer.headerFields)
    }

    // MARK: The other side

    /// Takes the lists that came, and gives those that the caller may lack.
    package static func answer(_ request: ServedRequest, _ denied: DeniedPeers) async -> ServedResponse {
        let caller = Summary(request.head.headerFields)
        do {
            let bytes = try await request.body.bytes(atMost: Revocations.bytesMax)
            if !bytes.isEmpty { denied.take(String(decoding: bytes, as: UTF8.self)) }
        } catch { return .text(.contentTooLarge, "\(error)") }
        let own = denied.signed
        var head = HTTPResponse(status: .ok)
        Summary.write(own, to: &head.headerFields)
        guard let text = caller.missing(from: own) else { return ServedResponse(head) }
        return ServedResponse(head, body: .bytes(Array(text.utf8)))
    }
}

extension HTTPField.Name {
    /// The number of a deny list; 0: none is known.
    static let denialNumber = HTTPField.Name("weft-denial-number") ?? .expires
    static let denialDigest = HTTPField.Name("weft-denial-digest") ?? .eTag
}
