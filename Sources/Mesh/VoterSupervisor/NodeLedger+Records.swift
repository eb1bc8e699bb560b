// The records that a voter opens to whoever may ask: their epoch is the one that this host knows, or its successor's.
import CommandSupport
import Etcd
import Images
import Ledgers
import Logging
import MeshAccess
import Settings
import Synchronization

extension NodeLedger {
    /// Between two looks at a ledger that is not open.
    private static let openPause = Duration.milliseconds(300)
    private static let openLooksMax = 10
    /// Between two looks whether it is still the same.
    private static let epochPause = Duration.seconds(5)
    /// For a member to say which release it is.
    private static let releaseLimit = Duration.seconds(1)

    /// Throws `LedgerError` while there is none to ask. One that was made a moment ago is waited for.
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
        // It would find out itself, after etcd's 7 s.
        if health.member?.leader == 0 { throw LedgerError.unavailable("no quorum: the voters have no leader") }
        return ledger
    }

    /// All of a repo's, as the ledger has them, or this node's config while there is none to ask.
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

    /// Until the task is cancelled, or the ledger is another one: an etcd that somebody else runs may come back empty.
    private func run(_ ledger: MeshLedger, _ client: EtcdClient) async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await ledger.run() }
            group.addTask {
                while (try? await Task.sleep(for: Self.epochPause)) != nil {
                    // Who does not answer says nothing of it.
                    do {
                        guard try await ledger.isCurrent() else { return }
                    } catch { continue }
                }
            }
            await group.next()
            group.cancelAll()
        }
    }

    /// Members that don't answer are believed.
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

    /// With the names that repos have for all voters, and their records under those.
    private func opened(_ client: EtcdClient, epoch: String) async throws -> MeshLedger {
        // An etcd that somebody else runs has no voters of ours.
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

    /// Makes the ledger where there is none; gives its epoch.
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
    /// Voters that start, or that can't reach the others, say so in their own lines.
    fileprivate var isWorthSaying: Bool {
        if case .unavailable = self { false } else { true }
    }
}
