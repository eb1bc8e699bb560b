// Nodes and others that sign results, honest and not, and a log that is read.
import Digests
import Foundation
import Gossip
import Logging
import PKI
import Synchronization
import Testing

@testable import PeerConnections
@testable import RemoteExecution

/// A mesh's authority and what it thinks of its peers; its time is a number.
final class Makers: Sendable {
    static let start: Int64 = 1_900_000_000

    let authority: MeshAuthority
    let log = HeardLog()
    private let time = Mutex(Makers.start)
    private let denied = Mutex(DenyList())

    init(_ name: String = "mesh") throws { authority = try MeshAuthority.create(name: name, now: Self.start) }

    func pass(_ seconds: Int64) { time.withLock { $0 += seconds } }
    func deny(_ line: String) throws {
        let list = try DenyList(line)
        denied.withLock { $0 = list }
    }

    func signer(_ name: String, role: PeerRole = .node) throws -> StepVerdicts.Signer {
        let key = NodeKey()
        let subject = try CertificateSubject(
            name: name, role: role, classes: role == .node ? [] : ["ci"],
            addresses: role == .node ? [HostAddress("127.0.0.1")] : [])
        let issued = try authority.issue(
            subject, to: key.publicKey, seconds: 30 * MeshAuthority.day, now: time.withLock { $0 })
        return try #require(StepVerdicts.Signer(key: key, certificate: issued.der))
    }

    /// What a peer says and believes that has this certificate; nil for one without.
    func verdicts(_ signer: StepVerdicts.Signer?, ahead: Int64 = 0) -> StepVerdicts {
        StepVerdicts(
            signer: signer, authority: authority.certificate, denials: { self.denied.withLock { $0 } },
            now: { self.time.withLock { $0 } + ahead }, logger: Logger(label: "test") { _ in self.log })
    }
}

/// Who is warned of, and why, a line each.
final class HeardLog: LogHandler, Sendable {
    private let heard = Mutex<[String]>([])

    var lines: [String] { heard.withLock { $0 } }
    var logLevel: Logger.Level {
        get { .warning }
        set {}
    }
    var metadata: Logger.Metadata {
        get { [:] }
        set {}
    }
    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { nil }
        set {}
    }

    func log(event: LogEvent) {
        let words = ["peer", "reason"].map { word in event.metadata?[word].map { "\($0)" } ?? "" }
        heard.withLock { $0.append(words.joined(separator: ": ")) }
    }
}

extension Makers {
    /// A member with a certificate of this authority, as membership knows it.
    func row(_ name: String) throws -> Swim.Row {
        var card = MemberInfo(peerAddress: "10.0.0.1:5090", key: try signer(name).certificate)
        card.slots = 4
        let records = CertifiedRecords(key: NodeKey(), authority: authority.certificate)
        let reading = ClockReading(moment: Moment(nanoseconds: 0), wallMilliseconds: 0)
        let swim = Swim(
            name: try #require(NodeName(name)), card: card, incarnation: 1, signer: records, seed: 1, at: reading)
        return try #require(swim.rows.first)
    }
}
