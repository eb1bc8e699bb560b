// Opens the ledger on a voter, provided that its epoch is the one that this host knows, or a successor.
import CommandSupport
import Etcd
import Images
import Ledgers
import Logging
import MeshAccess
import Settings
import Synchronization

extension NodeLedger {
    /// The pause between attempts to open the ledger.
    private static let openPause = Duration.milliseconds(300)
    private static let openLooksMax = 10
    /// The interval between checks that the ledger still has the same epoch.
    private static let epochPause = Duration.seconds(5)
    /// The timeout for asking a member for its version.
    private static let releaseLimit = Duration.seconds(1)

    /// Throws `LedgerError` while no ledger is open. It waits for one that was just initialized.
    func current() async throws -> MeshLedger {
        do { return try opened() } catch LedgerError.notInitialised {
            guard let client = try? requireClient(), try await MeshLedger.epoch(of: client, prefix: prefix) != nil
            else { throw LedgerError.notInitialised }
            for _ in 0..<Self.openLooksMax {
                try await Task.sleep(for: Self.openPause)
                if let ledger = try? opened() { return ledger }
            }
            return try opened()
        }
    }

    private func opened() throws -> MeshLedger {
        let (ledger, trouble, health) = state.withLock { ($0.ledger, $0.trouble, $0.health) }
        guard let ledger else { throw trouble }
        if health.makesRoom { throw LedgerError.unavailable("this voter's database is being defragmented") }
        // A request would fail anyway, but only after etcd's timeout of 7 s.
        if health.member?.leader == 0 { throw LedgerError.unavailable("no quorum: the voters have no leader") }
        return ledger
    }

    /// Returns all aliases of a repo: those of the ledger, or those of this node's config while no ledger is open.
    func names(of repo: String) -> [String] {
        (state.withLock { $0.ledger?.names } ?? repoNames).names(of: repo)
    }

    func keepOpen(_ client: EtcdClient) async {
        var said: LedgerError?
        while !Task.isCancelled {
            do {
                let ledger = try await opened(client)
                said = nil
                state.withLock { state in
                    state.ledger = ledger
                    state.health.isOpen = true
                }
                logger.notice("the ledger is open", metadata: ["epoch": "\(ledger.epochKnown)"])
                await run(ledger, client)
            } catch is CancellationError {
                return
            } catch {
                let trouble = error as? LedgerError ?? .unavailable("\(error)")
                fail(trouble)
                if said != trouble, trouble.isWorthSaying { logger.warning("\(trouble)") }
                said = trouble
                try? await Task.sleep(for: Self.openPause)
            }
        }
    }

    /// Runs until the task is cancelled or the epoch changes: an external etcd may come back empty.
    private func run(_ ledger: MeshLedger, _ client: EtcdClient) async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await ledger.run() }
            group.addTask {
                while (try? await Task.sleep(for: Self.epochPause)) != nil {
                    // A failed check says nothing about the epoch.
                    do {
                        guard try await ledger.isCurrent() else { return }
                    } catch { continue }
                }
            }
            await group.next()
            group.cancelAll()
        }
    }

    /// Refuses etcd versions that can lose data. A member that does not answer passes.
    private func requireRelease(_ client: EtcdClient) async throws {
        for endpoint in endpoints {
            guard let version = try? await client.status(of: endpoint, limit: Self.releaseLimit).version,
                !EtcdRelease.isRight(version)
            else { continue }
            throw LedgerError.refused(
                "cannot store the ledger in the etcd at \(endpoint): version \(version) can lose committed data. "
                    + "Install 3.4, or 3.5.3 or newer")
        }
    }

    private func opened(_ client: EtcdClient) async throws -> MeshLedger {
        try await requireRelease(client)
        guard let found = try await MeshLedger.epoch(of: client, prefix: prefix) else {
            throw LedgerError.notInitialised
        }
        let known = try epoch.read()
        if let known, known != found {
            guard EpochKey.prove(try await MeshLedger.keys(of: client, prefix: prefix), known) else {
                throw LedgerError.otherEpoch(known: known, found: found)
            }
            logger.notice("the ledger was restored", metadata: ["epoch": "\(found)", "before": "\(known)"])
        }
        if known != found { try epoch.write(found) }
        return try await opened(client, epoch: found)
    }

    /// Agrees on the repo aliases with the other voters, and moves records to the canonical names.
    private func opened(_ client: EtcdClient, epoch: String) async throws -> MeshLedger {
        // An external etcd has no weft voters.
        let voters = try await voter == nil ? [] : client.members().map(\.name)
        let agreed = try await MeshLedger.agree(on: repoNames, as: name, among: voters, client, prefix: prefix)
        if let replaced = agreed.replaced {
            logger.notice(
                "the mesh-wide repo names changed to those in this config's `ledger.repos`",
                metadata: ["names": "\(agreed.names.text)", "before": "\(replaced.text)"])
        }
        let ledger = MeshLedger(client, epoch: epoch, names: agreed, prefix: prefix, now: Clock.milliseconds)
        try await ledger.gather()
        if agreed.names.text != repoNames.text {
            logger.warning(
                "the mesh's `ledger.repos` differs from this config: use the same in all configs and restart the nodes",
                metadata: ["names": "\(agreed.names.text)", "config": "\(repoNames.text)"])
        }
        return ledger
    }

    func requireClient() throws(LedgerError) -> EtcdClient {
        let (client, trouble) = state.withLock { ($0.client, $0.trouble) }
        guard let client else { throw trouble }
        return client
    }

    /// Creates the ledger if there is none, and returns its epoch.
    /// - Parameter keys: its own, and those of its predecessors.
    func initialise(_ keys: [String]) async throws -> String {
        guard let key = keys.first else { throw LedgerError.refused("the request has no epoch key") }
        let client = try requireClient()
        try await requireRelease(client)
        return try await MeshLedger.initialise(
            client, epoch: EpochKey.epoch(of: key), keys: keys, prefix: prefix)
    }

    func restore(_ records: [Publication], of repo: String) async throws {
        try await MeshLedger.restore(records, of: repo, to: requireClient(), prefix: prefix)
    }

    func keys() async throws -> [String] { try await MeshLedger.keys(of: requireClient(), prefix: prefix) }
}

extension LedgerError {
    /// A voter that is starting or has no quorum logs that elsewhere.
    fileprivate var isWorthSaying: Bool {
        if case .unavailable = self { false } else { true }
    }
}
