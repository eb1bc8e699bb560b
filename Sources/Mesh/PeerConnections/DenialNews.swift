// How the newest deny list comes to everybody: peers compare the numbers of theirs, and who has the older one gets the other.
package import HTTPMessages
import HTTPTypes
package import Logging
package import NodeState
package import PKI
package import TLS
import Transport

/// One request to `PeerPath.denied`: its head says the number of the caller's list, its body may be the list; the answer says
/// the number of the peer's, and is the list when that is newer. Nobody is believed: lists are signed by the mesh's authority.
/// Who keeps a newer one to himself keeps it from nobody who asks another, too.
package struct DenialNews: Sendable {
    /// Between two questions of one node, each to another peer.
    package static let interval = Duration.seconds(5)
    /// Peers that are told at once; each of them tells as many.
    private static let toldMax = 16
    /// Peers of which one is asked each time: a connection to each stays open.
    private static let askedMax = 8

    private let denied: DeniedPeers
    private let links: PeerLinks
    private let nodes: @Sendable () -> [PeerAddress]

    /// - Parameter nodes: those that may be asked.
    package init(_ denied: DeniedPeers, _ links: PeerLinks, nodes: @escaping @Sendable () -> [PeerAddress]) {
        (self.denied, self.links, self.nodes) = (denied, links, nodes)
    }

    /// Tells peers what is new, and asks one after the other for what they know, until the task is cancelled.
    package func run() async {
        let (news, sender) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        denied.hear { sender.yield() }
        await withDiscardingTaskGroup { group in
            group.addTask {
                while (try? await Task.sleep(for: Self.interval)) != nil {
                    // Hashes differ from process to process: each has peers of its own that it asks.
                    let asked = nodes().sorted { $0.hashValue < $1.hashValue }.prefix(Self.askedMax)
                    if let node = asked.randomElement() { await compare(with: node) }
                }
                sender.finish()
            }
            for await _ in news { await compare(with: Array(nodes().shuffled().prefix(Self.toldMax))) }
        }
    }

    /// Compares with all of `nodes` at once; returns when all have answered, or after `limit`.
    package func compare(with nodes: [PeerAddress], within limit: Duration = PeerPatience.questionTimeMax) async {
        await withTaskGroup(of: Bool.self) { group in
            for node in nodes {
                group.addTask {
                    await compare(with: node)
                    return true
                }
            }
            group.addTask {
                try? await Task.sleep(for: limit)
                return false
            }
            var left = nodes.count
            while left > 0, let isAnswer = await group.next(), isAnswer { left -= 1 }
            group.cancelAll()
        }
    }

    /// A peer that can't be asked, or does not know what this is, is no hindrance.
    private func compare(with node: PeerAddress) async {
        guard let connection = try? await links.stream(to: node) else { return }
        _ = try? await Self.compare(denied, over: connection)
    }

    private static func compare(_ denied: DeniedPeers, over connection: PeerConnection) async throws {
        let own = denied.newest
        let (number, text) = try await ask(over: connection, own?.number ?? 0, nil)
        if let text { denied.take(text) }
        if let own, number < own.number { _ = try await ask(over: connection, own.number, own.text) }
    }

    /// Hands a list to a node; false when it does not have it then.
    package static func hand(
        _ list: SignedDenyList, to node: PeerAddress, _ context: TLSContext, _ logger: Logger
    ) async -> Bool {
        do {
            let connection = try await PeerConnection.connect(
                to: node.host, port: node.port, tls: PeerTLS(context: context, name: node.tlsName),
                deadline: PeerPatience.connectTimeMax, logger: logger)
            defer { connection.close() }
            return try await ask(over: connection, list.number, list.text).number >= list.number
        } catch { return false }
    }

    private static func ask(
        over connection: PeerConnection, _ number: Int64, _ text: String?
    ) async throws -> (number: Int64, text: String?) {
        var head = HTTPRequest.peer(.post, PeerPath.denied)
        head.headerFields[.denialNumber] = String(number)
        let (answer, body) = try await connection.exchange(
            head, body: text.map { Body(Array($0.utf8)) }, deadline: PeerPatience.questionTimeMax)
        guard answer.status == .ok else {
            throw NodeTrouble(await PeerLinks.text(of: body, answer))
        }
        let bytes = try await body.bytes(atMost: CertificateFiles.bytesMax)
        let known = answer.headerFields[.denialNumber].flatMap { Int64($0) } ?? 0
        return (known, bytes.isEmpty ? nil : String(decoding: bytes, as: UTF8.self))
    }

    // MARK: The other side

    /// Takes the list that came, and gives the newest one to who has an older.
    package static func answer(_ request: ServedRequest, _ denied: DeniedPeers) async -> ServedResponse {
        let asked = request.head.headerFields[.denialNumber].flatMap { Int64($0) } ?? 0
        do {
            let bytes = try await request.body.bytes(atMost: CertificateFiles.bytesMax)
            if !bytes.isEmpty { denied.take(String(decoding: bytes, as: UTF8.self)) }
        } catch { return .text(.contentTooLarge, "\(error)") }
        let newest = denied.newest
        var head = HTTPResponse(status: .ok)
        head.headerFields[.denialNumber] = String(newest?.number ?? 0)
        guard let newest, newest.number > asked else { return ServedResponse(head) }
        return ServedResponse(head, body: .bytes(Array(newest.text.utf8)))
    }
}

extension HTTPField.Name {
    /// The number of a deny list; 0: none is known.
    static let denialNumber = HTTPField.Name("weft-denial-number") ?? .expires
}
