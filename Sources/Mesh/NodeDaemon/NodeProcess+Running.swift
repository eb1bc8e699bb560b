// A node from its first listener to its last: what runs meanwhile, and how it ends in order.
import BlobExchange
import BlobStore
import BuildRecords
import Claims
package import CommandSupport
import Enrollment
import Executor
import FoundationEssentials
import Gossip
import HTTPMessages
import Logging
import MeshAccess
import MeshPolicy
import NodeState
import PKI
import PeerConnections
import RPC
import Registry
import RegistryServer
import RemoteCaching
import RemoteExecution
import Sandbox
import Settings
import TLS
import Transport
import VoterSupervisor

extension NodeProcess {
    /// Runs until a signal asks for the end, and until what runs then has ended or its time is over.
    ///
    /// - Parameter moved: returns when the node has lost its address. It then stops at once, since no peer can reach it.
    package func run(until signals: StopSignals, or moved: @escaping @Sendable () async -> Void) async throws {
        let watchdog = StepWatchdog(stateRoot: RuntimeState.root(of: store.work.path))
        if settings.runsSteps { try watchdog.start() }
        defer { watchdog.stop() }
        let listeners = try await listen()
        // Before it is said to be up: who reads that may send a signal at once.
        let (stopped, stop) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        let reloads = ReloadSignals()
        signals.call { stop.finish() }
        let certificates = CertificateUpkeep(of: self)
        await withDiscardingTaskGroup { group in
            group.addTask { await bounds.keepNetworks() }
            // Before the first request, so that a broken host is never reported as healthy.
            await host.health.check()
            logger.notice(
                "weft node \(settings.name) is up",
                metadata: [
                    "peers": "\(peers.listen)", "registry": "\(settings.registry.listen)", "store": "\(settings.store)",
                    "slots": "\(settings.capacity.slots)",
                ])
            gossip.member.tell(.join(peers.join.map(\.description)))
            for listener in listeners.all { group.addTask { await listener.run() } }
            group.addTask {
                await trust.enforce {
                    listeners.peers.close { trust.denied.refusal(of: $0) != nil }
                    host.lasting.endDenied()
                }
            }
            group.addTask { await links.run() }
            group.addTask { await links.closeIdle() }
            group.addTask { await gossip.run(refreshing: view) }
            group.addTask { await gossip.advertise(store, to: view, on: threads, logger) }
            group.addTask { await caches.run() }
            group.addTask { await host.surroundings.remoteCache?.writer.run() }
            group.addTask { await claims.run() }
            group.addTask { await host.lasting.run() }
            group.addTask { await host.demands.run() }
            group.addTask { await host.recordStore.run() }
            group.addTask { await host.expireClients() }
            group.addTask { await ledger.run() }
            group.addTask { await locks?.run() }
            group.addTask { await host.health.run() }
            group.addTask { await bounds.room.run() }
            group.addTask { await cleaning.run() }
            group.addTask { await HeapTrimming.run(on: threads) }
            group.addTask { await certificates.followFiles(reloads) }
            group.addTask { await DenialNews(trust.denied, links) { [view] in view.neighbors }.run() }
            group.addTask { await PolicyExchange(links).run(trust.policy) { [view] in view.neighbors } }
            group.addTask { await transfers.dropIdleUploads() }
            group.addTask { await certificates.renewWhenDue() }
            group.addTask { await runEnrollment() }
            group.addTask {
                await moved()
                stop.finish()
            }
            for await _ in stopped {}
            await NodeShutdown(of: self).run(closing: listeners, drains: signals.isStopped)
            group.cancelAll()
        }
        await transfers.shutdown()
        try? FileManager.default.removeItem(atPath: RuntimeState.root(of: store.work.path))
        bounds.end()
        try? store.close()
        logger.notice("weft node \(settings.name) has stopped")
    }

    private func listen() async throws -> NodeListeners {
        let relay = RelayService(own: PeerAddress(host: peers.advertise.host, port: peers.advertise.port), view, links)
        var service = PeerService(
            system: links.system, blobs: transfers.blobs, uploads: transfers.uploads, relay: relay,
            caches: caches.answer, access: transfers.access,
            registry: transfers.registry.forPeers, denied: trust.denied, refusals: refusals, logger: logger)
        service.policy = { [trust] in await PolicyExchange.answer($0, from: $1, trust.policy) }
        let peerListener = try await Listener.bind(
            address: peers.listen.host, port: peers.listen.port, tls: trust.server,
            service: try TokenServices.add(to: service, trust.policy, view, trust.denied, refusals, logger),
            limits: .peers, refusals: refusals, logger: logger)
        let registryListener = try await transfers.registry.listen(settings.registry, logger: logger)
        let lockListener = try await locks?.listen(logger)
        var listeners = NodeListeners(peers: peerListener, registry: registryListener, locks: lockListener)
        // The dashboard's default port yields to a configured one.
        let isTaken = settings.dashboard.map { !$0.isRequired && $0.listen.port == settings.metrics?.port } ?? false
        if !isTaken { listeners.dashboard = try await dashboard?.listen() }
        guard let metrics = settings.metrics else { return listeners }
        let sources = NodeMetrics.Sources(
            host: host, given: transfers.blobs.given, store: store,
            rows: { [view] in view.rows }, member: gossip.member,
            availability: gossip.availability, calls: links.system.counts, claims: claims, verdicts: trust.verdicts,
            layers: transfers.layers, uploads: transfers.uploads, relay: relay,
            registry: transfers.registry.service,
            listeners: [("peers", peerListener), ("registry", registryListener)]
                + (lockListener.map { [("locks", $0)] } ?? [])
                + (listeners.dashboard.map { [("dashboard", $0)] } ?? []), distrust: trust.distrust,
            ledger: ledger, policy: trust.policy,
            certificateEnd: { [trust] in (try? trust.files.read())?.peer.notAfter ?? 0 })
        listeners.metrics = try await Listener.bind(
            address: metrics.host, port: metrics.port, tls: nil, service: NodeMetrics(sources: sources),
            limits: .pages, logger: logger)
        return listeners
    }
}
