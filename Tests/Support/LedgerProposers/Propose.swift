// One client of a mesh that publishes the same stages as others do, with bytes of its own, until it is told to end.
import ArgumentParser
import Digests
import Dispatch
import Foundation
import LedgerRPC
import LedgerTesting
import Ledgers
import Logging
import MeshProtocol
import NodeState
import PKI
import PeerConnections
import RPC
import SystemPackage
import TLS

struct Propose: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Publish until a file is there; each call is printed as a line of JSON.")

    @Option(help: "In the history and in nonces; another one for each process.")
    var name: String
    @Option var certificate: String
    @Option var key: String
    @Option var authority: String
    @Option(help: "The certificate's class.")
    var buildClass = "default"
    @Option(help: "HOST:PORT of a node; may be repeated.")
    var join: [String]
    @Option var repo: String
    @Option(help: "The file that ends it.")
    var until: String

    /// One after the other, so that a history has many short ones.
    private static let publicationsOfStage = 6
    private static let pause = Duration.milliseconds(20)
    private static let firstTimestamp: Int64 = 1_700_000_000_000

    func run() async throws {
        let links = try links()
        let addresses = join.compactMap { PeerAddress($0) }
        let ledger = RecordingLedger(
            LinkLedger(LedgerVoters(links, join: addresses), repo: repo, buildClass: buildClass),
            // The same for all processes of a host.
            now: { Int64(clamping: DispatchTime.now().uptimeNanoseconds) }, note: { Self.write($0) })
        try await withThrowingDiscardingTaskGroup { group in
            group.addTask { await links.run() }
            try await publishAll(to: ledger)
            group.cancelAll()
        }
    }

    private func links() throws -> PeerLinks {
        let logger = Logger(label: name) { _ in SwiftLogNoOpLogHandler() }
        let read = { (path: String) in Array(try CertificateFiles.read(FilePath(path)).utf8) }
        let settings = TLSSettings.peers(
            .client, identity: .init(certificates: try read(certificate), key: try read(key)),
            authorities: try read(authority))
        let denied = DeniedPeers(try AuthorityCertificate(file: FilePath(authority)), memory: nil, logger: logger)
        return PeerLinks(
            system: MeshSystem(
                name: try CertificateFile(FilePath(certificate)).leaf.name,
                clock: MeshClock(ContinuousClock())),
            context: try CurrentTLSContext(settings), denied: denied, logger: logger)
    }

    private var isOver: Bool { FileManager.default.fileExists(atPath: until) }

    private func publishAll(to ledger: any Ledger) async throws {
        var stages = 0
        while !isOver {
            let digest = StageDigest(of: ["stage \(stages)"])
            stages += 1
            var list = try await patiently { try await ledger.publications(of: digest) }
            while let known = list, known.publications.count < Self.publicationsOfStage {
                list = try await patiently {
                    try await publish(after: known, of: digest, to: ledger)
                    return try await ledger.publications(of: digest)
                }
                try await Task.sleep(for: Self.pause)
            }
        }
        // What was said to be there has to be there in the end.
        for stage in 0..<stages {
            let digest = StageDigest(of: ["stage \(stage)"])
            while try await patiently({ try await ledger.publications(of: digest) }) == nil {}
        }
    }

    private func publish(after list: PublicationList, of digest: StageDigest, to ledger: any Ledger) async throws {
        let nonce = "\(name)-\(UUID().uuidString.prefix(8))"
        let id = StageID(digest: digest, timestamp: (list.greatestTimestamp ?? Self.firstTimestamp) + 1)
        let config = BlobDigest(of: Array(nonce.utf8))
        let image = Publication.Image(manifestBytes: Array("{\"\(nonce)\"}".utf8), config: config, diffIDs: [config])
        let publication = Publication(id: id, nonce: nonce, image: image)
        guard try await ledger.append(publication, on: list.version) == .won else { return }
        try await ledger.mark(publication, as: id.timestamp.isMultiple(of: 3) ? .rejected : .tagged)
    }

    /// Nil when it has to end meanwhile.
    private func patiently<Value>(_ body: () async throws -> Value) async throws -> Value? {
        repeat {
            do {
                return try await body()
            } catch let error as CancellationError {
                throw error
            } catch {
                FileHandle.standardError.write(Data("\(name): \(error)\n".utf8))
                try await Task.sleep(for: .milliseconds(200))
            }
        } while !isOver
        return nil
    }

    private static func write(_ call: LedgerCall) {
        guard let line = try? JSONEncoder().encode(call) else { return }
        FileHandle.standardOutput.write(line + Data("\n".utf8))
    }
}
