// Finds out whether a step in a user namespace wrote to a setuid or setgid file (Hosts.md#setuid-files).
import CTracing
import Glibc
package import Linux
import Synchronization

// Safety: `start` waits until the other thread has called its closure and dropped it; buffers live for one call.

/// Only calls that set such a bit wait for weft, so other steps are not slowed down.
package final class SetIDWatch: Sendable {
    private final class Start: @unchecked Sendable {
        let signal = Signal()
        var spawn: (() throws -> ChildProcess)?
        var result: Result<ChildProcess, any Error>?
        /// Of the filter: its listener, or -errno.
        var code: Int32 = 0
    }

    private static let hasWarned = Atomic(false)

    private let files = Mutex(WatchedFiles())
    private let stop: StopSignal

    /// - Parameters:
    ///   - root: the step's, mounted.
    ///   - upper: the overlay's upper directory, which may have files already.
    ///   - lower: its lower directories, top first.
    package init(root: String, upper: String, lower: [String]) throws {
        stop = try StopSignal()
        let root = try Handle.open(path: root)
        var seen: Set<[UInt8]> = []
        for layer in [upper] + lower {
            let paths = try layer == upper ? SetIDFiles.find(in: layer) : SetIDFiles.of(layer: layer)
            for path in paths where seen.insert(path).inserted {
                let original = layer == upper ? nil : layer + "/" + String(decoding: path, as: UTF8.self)
                files.withLock { $0.add(path, in: root, original: original) }
            }
        }
    }

    /// Before the step it is true for more files than can be watched.
    package var mayHaveLostBits: Bool { files.withLock { $0.mayHaveLostBits } }

    /// Calls `spawn` on a new thread with the filter, which the process inherits. The caller's own thread must not get it:
    /// so would each thread that it starts, the pool's too. Call `end` after the process has ended.
    ///
    /// - Parameter warn: hears that the host allows no filter; the files of the layers are watched all the same.
    package func start(_ spawn: () throws -> ChildProcess, warn: (String) -> Void) throws -> ChildProcess {
        let start = Start()
        let result = withoutActuallyEscaping(spawn) { spawn -> Result<ChildProcess, any Error> in
            start.spawn = spawn
            guard WorkerThread.detach({ [self] in run(start) }) else {
                start.spawn = nil
                return .failure(SystemError(call: "start a thread", path: "", code: EAGAIN))
            }
            start.signal.lock()
            defer { start.signal.unlock() }
            while true {
                if let result = start.result.take() { return result }
                start.signal.wait()
            }
        }
        if start.code < 0, !Self.hasWarned.exchange(true, ordering: .relaxed) {
            warn(
                "this host allows no seccomp listener (\(SystemError.text(-start.code))): a setuid file that a step creates "
                    + "and then writes to may lose that bit")
        }
        return try result.get()
    }

    /// Closes the files at once, since they keep the step's overlay alive.
    package func end() {
        files.withLock { $0 = WatchedFiles() }
        stop.raise()
    }

    private func run(_ start: Start) {
        let filter = CallFilter.settingBits
        let code = unsafe tracing_listen(filter, Int32(filter.count))
        let result = Self.spawn(start)
        start.signal.lock()
        start.result = result
        start.code = code
        start.signal.unlockAndWake()
        // Without a listener the thread stays too: a child may be bound to it.
        listen(code < 0 ? nil : Handle(owning: code))
    }

    /// A function of its own, so that the closure is released before the caller goes on.
    @inline(never) private static func spawn(_ start: Start) -> Result<ChildProcess, any Error>? {
        start.spawn.take().map { spawn in Result { try spawn() } }
    }

    private func listen(_ listener: Handle?) {
        defer { withExtendedLifetime(listener) {} }
        var waits = [stop.handle.raw, listener?.raw ?? -1].map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
        while waits[0].revents == 0 {
            var raw = tracing_call()
            guard unsafe poll(&waits, 2, -1) > 0, waits[1].revents != 0, unsafe tracing_receive(waits[1].fd, &raw) == 0
            else { continue }
            if let call = StoppedCall(raw) { files.withLock { $0.note(call) } }
            _ = tracing_allow(waits[1].fd, raw.id)
        }
    }
}
