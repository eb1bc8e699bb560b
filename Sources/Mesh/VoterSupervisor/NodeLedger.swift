// Supervises the ledger on a node: it keeps the etcd member running and the ledger open.
package import Etcd
import FoundationEssentials
import Images
package import LedgerRPC
import Ledgers
package import Logging
package import MeshAccess
package import Settings
import Synchronization
import SystemPackage

/// The supervisor runs this node's etcd member, or connects to an external etcd, and retries after any failure. It
/// serves records only from a ledger whose epoch is the one that this host has stored, or a proven successor of that.
package final class NodeLedger: Sendable {
    struct State {
        var ledger: MeshLedger?
        var trouble = LedgerError.unavailable("this voter is starting")
        var health = VoterHealth()
        /// It is set while this node runs a member or uses an external etcd.
        var client: EtcdClient?
        /// The number of proposals with each outcome.
        var proposals: [ProposalEnd: Int] = [:]
        /// Counts the requests to join. Each one restarts the supervision.
        var orders = 0
    }

    private let etcd: EtcdSettings?
    /// It is nil for an external etcd.
    package let voter: NodeVoter?
    let logger: Logger
    let state = Mutex(State())

    /// How many proposals of this node's clients ended in each way.
    package var proposals: [ProposalEnd: Int] { state.withLock { $0.proposals } }

    /// The pause before a member that exited too often is retried. A request to join cuts it short.
    private static let memberPause = Duration.seconds(60)
    private static let orderPause = Duration.milliseconds(300)
    /// The pause on a node that is no voter.
    private static let idlePause = Duration.seconds(3_600)

    package init(_ settings: NodeSettings, _ peers: PeerSettings, _ world: NodeVoter.World, _ logger: Logger) {
        self.logger = logger
        switch settings.ledger {
        case .etcd(let etcd):
            self.etcd = etcd
            voter = nil
        case .voters(let names, let own):
            etcd = nil
            voter = NodeVoter(settings, names, own ?? VoterSettings(of: peers, store: settings.store), world)
        case nil:
            etcd = nil
            voter = NodeVoter(settings, [], VoterSettings(of: peers, store: settings.store), world)
        }
        store = settings.store
        name = settings.name
        repoNames = settings.repoNames
    }

    private let store: String
    /// This node's name.
    package let name: String
    /// The repo aliases of this node's config.
    let repoNames: RepoNames

    private static let ownPrefix = "weft/"
    /// The quota assumed for an external etcd: etcd's default, in bytes.
    private static let foreignQuota = 2 << 30

    package var prefix: String { etcd?.prefix ?? Self.ownPrefix }

    var endpoint: String { etcd?.urls[0] ?? voter?.clientURL ?? "" }

    /// The endpoints of all members that this node can ask.
    var endpoints: [String] { etcd?.urls ?? [endpoint] }

    package var epoch: EpochFile {
        EpochFile(folder: voter.map { FilePath($0.own.data) } ?? FilePath(store).appending("ledger"))
    }

    /// The database's quota, in bytes.
    package var quota: Int { voter?.own.quota ?? Self.foreignQuota }

    /// How this node reaches the ledger's etcd.
    package func configuration() throws -> EtcdConfiguration {
        let files = etcd?.files ?? voter?.own.files
        var configuration = EtcdConfiguration(endpoints: endpoints, tls: try files?.read())
        configuration.currentTLS = { try files?.read() }
        return configuration
    }

    /// Runs the member and keeps the ledger open until the task is cancelled; then the member is stopped.
    package func run() async {
        while !Task.isCancelled {
            let orders = state.withLock { $0.orders }
            await withTaskGroup(of: Void.self) { group in
                group.addTask { try? await Task.sleep(for: self.runPart()) }
                group.addTask {
                    while !Task.isCancelled, self.state.withLock({ $0.orders }) == orders {
                        try? await Task.sleep(for: Self.orderPause)
                    }
                }
                await group.next()
                group.cancelAll()
            }
        }
    }

    /// Returns the pause before the next attempt.
    private func runPart() async -> Duration {
        do {
            var configuration: MemberConfiguration?
            if let voter {
                note(try voter.folder.part(isNamed: voter.named.contains(voter.name)))
                let part = try await voter.part()
                note(part)
                if let words = part.words(voter) { logger.error("\(words)") }
                configuration = try voter.configuration(part)
                guard configuration != nil else { return Self.idlePause }
            }
            let client = try EtcdClient(try self.configuration())
            state.withLock { $0.client = client }
            let result = await runTogether(client, configuration)
            state.withLock { state in
                state.client = nil
                state.ledger = nil
                state.health.member = nil
                state.health.members = []
                state.health.isOpen = false
            }
            try? await client.shutdown()
            try result.get()
            return .zero
        } catch is CancellationError {
            return .zero
        } catch {
            fail(.unavailable("\(error)"))
            logger.error("this ledger voter is not running", metadata: ["reason": "\(error)"])
            return Self.memberPause
        }
    }

    private func note(_ part: VoterPart) {
        state.withLock { $0.health.part = part }
        guard [.none, .removed, .lost].contains(part) else { return }
        fail(.unavailable("this node is not a voter"))
        voter?.world.votes(false)
    }

    /// Runs the member, the ledger and the health checks until the member ends.
    private func runTogether(
        _ client: EtcdClient, _ configuration: MemberConfiguration?
    ) async -> Result<Void, any Error> {
        await withTaskGroup(of: Result<Void, any Error>?.self) { group in
            if let configuration, let voter {
                group.addTask { await self.run(configuration, voter, client) }
            }
            group.addTask {
                await self.keepOpen(client)
                return nil
            }
            group.addTask {
                await self.watchHealth(client)
                return nil
            }
            var result: Result<Void, any Error> = .success(())
            for await end in group {
                guard let end else { continue }
                result = end
                group.cancelAll()
            }
            return result
        }
    }

    func fail(_ trouble: LedgerError) {
        state.withLock { state in
            state.trouble = trouble
            state.ledger = nil
            state.health.isOpen = false
        }
    }
}

extension LedgerFiles {
    fileprivate func read() throws -> EtcdTLS {
        func bytes(_ path: String) throws -> [UInt8] { Array(try Data(contentsOf: URL(fileURLWithPath: path))) }
        return EtcdTLS(authorities: try bytes(authority), certificate: try bytes(certificate), key: try bytes(key))
    }
}
