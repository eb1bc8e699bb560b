// Logs and counts the builds of a server and the calls that it refuses.

import BuildRecords
import GRPC
import HTTPMessages
import Logging
import NodeDaemon
import Synchronization

final class RequestLog: Sendable {
    private struct State {
        var outcomes = ["succeeded": 0, "failed": 0, "cancelled": 0]
        var refusals = ["unauthenticated": 0, "denied": 0, "limit": 0]
        var durations = Histogram(bounds: [1, 5, 15, 60, 300, 900, 3600, .infinity])
        /// By reason.
        var refusalLoggedAt: [String: ContinuousClock.Instant] = [:]
    }

    /// Each reason of refusal is logged at most once in this time, because clients may retry at any rate.
    private static let refusalInterval = Duration.seconds(1)
    private static let textMax = 500

    private let log: Logger
    private let state = Mutex(State())

    init(_ log: Logger) { self.log = log }

    func note(refusal status: GRPCStatus, of caller: Caller) {
        let reason =
            status.code == .resourceExhausted
            ? "limit" : status.code == .permissionDenied ? "denied" : "unauthenticated"
        let isLogged = state.withLock { state in
            state.refusals[reason, default: 0] += 1
            if let time = state.refusalLoggedAt[reason], time.duration(to: .now) < Self.refusalInterval { return false }
            state.refusalLoggedAt[reason] = .now
            return true
        }
        if isLogged {
            log.warning("call refused", metadata: ["address": "\(caller.address)", "reason": "\(status.message)"])
        }
    }

    /// The line has no error message: that may quote the caller's files and arguments.
    func note(_ build: ServedBuild, of rights: CallerRights, hasFailed: Bool, took time: Duration) {
        guard let fields = build.logFields else { return }
        let outcome = hasFailed ? build.isStopped ? "cancelled" : "failed" : "succeeded"
        let seconds = time / .seconds(1)
        state.withLock { state in
            state.outcomes[outcome, default: 0] += 1
            state.durations.observe(time)
        }
        let own = [
            "caller": rights.name, "address": build.caller.address, "seconds": "\((seconds * 10).rounded() / 10)",
        ]
        let all = fields.merging(own) { $1 }.filter { !$1.isEmpty }
        log.info("build \(outcome)", metadata: all.mapValues { .string(String($0.prefix(Self.textMax))) })
    }

    func add(to page: inout MetricsPage) {
        let state = state.withLock { $0 }
        for (outcome, count) in state.outcomes.sorted(by: <) {
            page.counter(
                "weft_server_builds_total", "Builds and bake targets that have ended.", Double(count),
                ["outcome": outcome])
        }
        for (reason, count) in state.refusals.sorted(by: <) {
            page.counter(
                "weft_server_refused_total", "Refused calls: unauthenticated, denied or over a limit.", Double(count),
                ["reason": reason])
        }
        page.histogram(
            "weft_server_build_seconds", "Duration of builds, with their outputs.",
            counts: state.durations.buckets, sum: state.durations.sum)
    }
}
