// TLS whose bytes are changed on their way: nothing comes out of it but what was put in at the other end.
import LinkTesting
import TLS

/// The first byte: 0 and 1 give the rest to a server or a client as it is; otherwise each four bytes after it change a
/// byte of a real connection (side, two bytes of place, bits to turn).
func checkTLS(_ bytes: [UInt8]) throws(BrokenProperty) {
    guard let first = bytes.first else { return }
    let rest = Array(bytes.dropFirst())
    let (client, server) = (try TLSEnd(.client), try TLSEnd(.server))
    if first < 2 {
        (first == 0 ? server : client).receive(rest)
        return try require(client.heard.isEmpty && server.heard.isEmpty, "plaintext without a key")
    }
    let changes = stride(from: 0, to: rest.count - 3, by: 4).map { Array(rest[$0..<$0 + 4]) }
    for change in changes {
        let end = change[0] & 1 == 0 ? client : server
        end.changes[Int(change[1]) << 8 | Int(change[2]), default: 0] ^= change[3]
    }
    exchange(client, server)
    client.says = Array("a question".utf8)
    server.says = Array("an answer".utf8)
    exchange(client, server)
    for (end, said) in [(client, server.says), (server, client.says)] {
        try require(said.starts(with: end.heard), "heard \(end.heard) of \(said)")
        try require(end.heard == said || changes.contains { $0[3] != 0 }, "nothing was changed, and it is not heard")
    }
}

/// One side; what it sends is changed at the places in `changes`.
private final class TLSEnd: JoinedEnd {
    private final class Sent {
        var bytes: [UInt8] = []
    }

    private let session: TLSSession
    private let sent = Sent()
    private var hasFailed = false
    private var place = 0
    private(set) var heard: [UInt8] = []
    var changes: [Int: UInt8] = [:]
    /// Sent when the other side has ended the handshake.
    var says: [UInt8] = [] {
        didSet {
            guard !hasFailed, session.phase == .open else { return }
            // Safety: the bytes live for the call.
            hasFailed = (try? unsafe session.write(says.span.bytes)) == nil
        }
    }

    private static let contexts: [TLSSettings.Side: Result<TLSContext, TLSFailure>] = {
        let made = TestCertificates.shared
        let sides: [(TLSSettings.Side, String)] = [(.client, "node-2"), (.server, "node-1")]
        return Dictionary(
            uniqueKeysWithValues: sides.map { side, name in
                let settings = TLSSettings.peers(
                    side, identity: made.identity(name), authorities: made.authority("mesh"))
                return (side, Result { () throws(TLSFailure) in try TLSContext(settings) })
            })
    }()

    init(_ side: TLSSettings.Side) throws(BrokenProperty) {
        do throws(TLSFailure) {
            guard let context = try Self.contexts[side]?.get() else { throw .badSettings("no such side") }
            let sent = sent
            session = try TLSSession(context, peer: side == .client ? .dns("node-1") : nil) { span in
                // Safety: the bytes are copied within the call.
                unsafe span.withUnsafeBytes { unsafe sent.bytes.append(contentsOf: $0) }
            }
            try session.start()
        } catch {
            throw BrokenProperty(description: "no session: \(error)")
        }
    }

    func takeSent() -> [UInt8] {
        defer { sent.bytes = [] }
        return sent.bytes.map { byte in
            defer { place += 1 }
            return byte ^ (changes[place] ?? 0)
        }
    }

    func receive(_ bytes: [UInt8]) {
        guard !hasFailed else { return }
        do throws(TLSFailure) {
            try unsafe session.receive(bytes.span.bytes) { span in
                unsafe span.withUnsafeBytes { unsafe heard.append(contentsOf: $0) }
            }
        } catch { hasFailed = true }
    }
}
