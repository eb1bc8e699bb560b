// Ends a server: after SIGTERM when its callers are done, after any other signal at once.

import CommandSupport
import GRPC
import Logging
import Settings
import Tasks
import Transport

/// A drain sends no GOAWAY: gRPC would make the remaining calls of a build on a new connection, to another replica.
struct ServerShutdown: Sendable {
    /// A connection without calls for so long is not between two calls of one command.
    private static let idleTime = Duration.seconds(5)
    /// For stopped builds to end their steps and records, and tell their callers why.
    private static let answerTime = Duration.seconds(20)
    private static let pollInterval = Duration.milliseconds(100)

    private let settings: ServerSettings
    private let log: Logger
    private let begun = SharedAnswer<Void>()
    private let forced = SharedAnswer<Void>()

    init(on signals: StopSignals, _ settings: ServerSettings, log: Logger) {
        self.settings = settings
        self.log = log
        signals.call { [begun, forced, unowned signals] in
            if !signals.isTerminated { forced.give(()) }
            begun.give(())
        }
    }

    var hasBegun: Bool { begun.current != nil }

    /// Returns when the remaining connections may be closed.
    func run(_ listener: Listener, _ service: ControlService) async {
        try? await begun.value()
        if forced.current == nil { log.notice("draining", metadata: ["builds": "\(service.load.total)"]) }
        await forced.wait(atMost: settings.drainDelay)
        listener.stopAccepting()
        await waitUntilIdle(listener, atMost: settings.drainTimeout) { forced.current != nil }
        guard service.load.total > 0 else { return }
        log.warning("stopping running builds", metadata: ["builds": "\(service.load.total)"])
        let reason =
            forced.current == nil
            ? "has shut down after --drain-timeout=\(TimeSpan(settings.drainTimeout))" : "was stopped"
        service.stopBuilds { _ in GRPCStatus(.unavailable, "the server \(reason): run the build again") }
        await waitUntilIdle(listener, atMost: Self.answerTime) { false }
    }

    private func waitUntilIdle(_ listener: Listener, atMost limit: Duration, unless isOver: () -> Bool) async {
        let deadline = ContinuousClock.now + limit
        var calls = listener.traffic.exchanges
        var busyAt = ContinuousClock.now
        while .now < deadline, !isOver(), busyAt.duration(to: .now) < Self.idleTime {
            let traffic = listener.traffic
            if traffic.openExchanges > 0 || traffic.exchanges != calls {
                calls = traffic.exchanges
                busyAt = .now
            }
            guard traffic.openConnections > 0, (try? await Task.sleep(for: Self.pollInterval)) != nil else { return }
        }
    }
}
