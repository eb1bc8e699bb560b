// Runs a node: it binds the listeners, starts the parts, and shuts them down in order.
import BlobStore
package import CommandSupport
import Executor
import FoundationEssentials
import Gossip
import Logging
import NodeState
import PeerConnections
import RemoteExecution
import Sandbox
import Settings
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
        let listeners = try await NodeListeners(of: self)
        // The handlers are set before the log says that the node is up: its reader may send a signal at once.
        let (stopped, stop) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        let reloads = ReloadSignals()
        signals.call { stop.finish() }
        await withDiscardingTaskGroup { group in
            group.addTask { await bounds.keepNetworks() }
            // Before the first request, so that a broken host is never reported as healthy.
            await execution.host.health.check()
            logger.notice(
                "weft node \(settings.name) is up",
                metadata: [
                    "peers": "\(peers.listen)", "registry": "\(settings.registry.listen)", "store": "\(settings.store)",
                    "slots": "\(settings.capacity.slots)",
                ])
            peering.gossip.member.tell(.join(peers.join.map(\.description)))
            start(listeners, reloads, in: &group)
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

    /// Adds the tasks that serve the listeners and maintain the node until the group is cancelled.
    private func start(_ listeners: NodeListeners, _ reloads: ReloadSignals, in group: inout DiscardingTaskGroup) {
        let certificates = CertificateUpkeep(of: self)
        for listener in listeners.all { group.addTask { await listener.run() } }
        group.addTask {
            await trust.enforce {
                listeners.peers.close { trust.denied.refusal(of: $0) != nil }
                execution.host.lasting.endDenied()
            }
        }
        peering.start(in: &group, trust: trust)
        execution.start(in: &group)
        group.addTask { await peering.gossip.advertise(store, to: peering.view, on: threads, logger) }
        group.addTask { await ledger.run() }
        group.addTask { await locks?.run() }
        group.addTask { await bounds.room.run() }
        group.addTask { await cleaning.run() }
        group.addTask { await HeapTrimming.run(on: threads) }
        group.addTask { await certificates.followFiles(reloads) }
        group.addTask { await transfers.dropIdleUploads() }
        group.addTask { await certificates.renewWhenDue() }
        group.addTask { await runEnrollment() }
    }
}
