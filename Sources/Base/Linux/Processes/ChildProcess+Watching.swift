// Reading a child's output until it ends, and stopping it at a timeout or a cancellation.
import CLinux
import Glibc

// Safety: descriptor arrays and the buffer are passed to system calls for the length of the call only.

extension ChildProcess {
    package enum Source: Sendable { case output, errors }

    package enum StopReason: Sendable { case cancelled, timedOut }

    /// Between two attempts to end a child that is to stop.
    private static let stopPause = Duration.milliseconds(20)
    /// More than a pipe holds: one read empties it.
    private static let bufferBytes = 128 << 10

    /// True until it writes something, or closes its streams.
    package var isSilent: Bool { unsafe linux_wait_readable([output?.raw ?? -1, errors?.raw ?? -1], 2, 0) == 0 }

    /// Blocks until the process has ended and its output is read. When this throws, the process is killed and reaped.
    /// - Parameters:
    ///   - restartsTimeoutOnOutput: `timeout` limits each silence of the process, not its whole run.
    ///   - drainLimit: how long output is awaited after the end, as a grandchild may hold the stream; nil: until it is closed.
    ///   - take: may block, and the child then waits.
    ///   - stopping: called again and again after `stop` is raised or `timeout` is over, with the time since the first call,
    ///     until the process is gone. By default it kills the process.
    package func watch(
        stop: StopSignal? = nil, timeout: Duration? = nil, restartsTimeoutOnOutput: Bool = false,
        drainLimit: Duration? = .seconds(2),
        _ take: (Source, ArraySlice<UInt8>) throws -> Void,
        stopping: (ChildProcess, Duration) -> Void = { child, _ in child.signal(SIGKILL) }
    ) throws -> (status: ExitStatus, stopped: StopReason?) {
        defer { end() }
        let clock = ContinuousClock()
        var streams = [output?.raw ?? -1, errors?.raw ?? -1]
        var buffer = [UInt8](repeating: 0, count: Self.bufferBytes)
        // The next moment at which something is due: the timeout, an attempt to stop it, or the end of draining.
        var due = timeout.map { clock.now + $0 }
        var stopped: (reason: StopReason, since: ContinuousClock.Instant)?
        var status: ExitStatus?
        while true {
            // Taken before the poll: what is in a pipe when the time is over is still read.
            var isDue = due.map { $0 <= clock.now } ?? false
            let isRunning = status == nil
            let watched =
                streams + [isRunning ? exit.raw : -1, isRunning && stopped == nil ? stop?.handle.raw ?? -1 : -1]
            let ready = try Kernel.checkShim(
                unsafe linux_wait_readable(watched, 4, Self.milliseconds(until: due)), "wait for", "a process")
            for (index, source) in [Source.output, .errors].enumerated() where ready & 1 << index != 0 {
                let count = unsafe read(streams[index], &buffer, Self.bufferBytes)
                if count < 0, errno == EINTR { continue }
                try Kernel.check(CInt(count), "read", "")
                if count == 0 { streams[index] = -1 } else { try take(source, buffer[..<count]) }
                if count > 0, restartsTimeoutOnOutput, isRunning, stopped == nil {
                    due = timeout.map { clock.now + $0 }
                    isDue = false
                }
            }
            if ready & 4 != 0 {
                status = try wait()
                due = drainLimit.map { clock.now + $0 }
            }
            if let status {
                if streams == [-1, -1] || isDue && !isRunning { return (status, stopped?.reason) }
            } else if isDue || ready & 8 != 0 {
                let begun = stopped ?? (ready & 8 != 0 ? .cancelled : .timedOut, clock.now)
                stopped = begun
                stopping(self, begun.since.duration(to: clock.now))
                due = clock.now + Self.stopPause
            }
        }
    }

    /// For poll, rounded up: -1 waits forever.
    private static func milliseconds(until moment: ContinuousClock.Instant?) -> CInt {
        guard let moment else { return -1 }
        let left = (ContinuousClock.now.duration(to: moment) / .milliseconds(1)).rounded(.up)
        return CInt(min(max(0, left), Double(CInt.max)))
    }
}
