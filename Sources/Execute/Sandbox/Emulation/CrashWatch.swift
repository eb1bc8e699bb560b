// Ends an emulated step whose first process got a fatal signal.
import Glibc
import Linux
import Synchronization

/// When its program dies of a signal, QEMU restores the default action, sends itself the signal and waits in sigsuspend(2)
/// with all others blocked (`dump_core_and_abort` in linux-user/signal.c). The kernel drops that signal for process 1 of a
/// PID namespace, so the wait never ends. QEMU's message is no sign to rely on: most signals have none, it may be
/// redirected, and children print it too. An init process would give steps other process IDs than they have natively.
final class CrashWatch: Sendable {
    private static let intervalMilliseconds: CInt = 250

    private let pidFile: String
    private let previous = Mutex<Int32?>(nil)
    private let found = Mutex<Int32?>(nil)

    /// - Parameter pidFile: where the runtime is to write the ID of the first process.
    init(pidFile: String) { self.pidFile = pidFile }

    var runtimeArguments: [String] { ["--pid-file", pidFile] }

    /// The fatal signal, if the step was ended for one.
    var signal: Int32? { found.withLock { $0 } }

    /// Runs `body`; meanwhile another thread calls `kill` for as long as the process hangs.
    func during<Value>(_ body: () throws -> Value, kill: @escaping @Sendable () -> Void) throws -> Value {
        try Polling.every(milliseconds: Self.intervalMilliseconds, { self.poll(kill) }, during: body)
    }

    private func poll(_ kill: () -> Void) {
        let current = awaitedSignal()
        // Twice, because the files of a thread are not read at one instant.
        if current != nil, current == previous.withLock({ $0 }) {
            found.withLock { $0 = current }
            kill()
        }
        previous.withLock { $0 = current }
    }

    /// Any thread may have crashed, while the others go on.
    private func awaitedSignal() -> Int32? {
        guard let process = Int32(Self.text(pidFile).filter(\.isNumber)) else { return nil }
        let tasks = "/proc/\(process)/task/"
        for thread in (try? Kernel.names(in: Kernel.openDirectory(FileName(tasks)))) ?? [] {
            guard let signal = Self.awaitedSignal(status: Self.text(tasks + thread.text + "/status")) else { continue }
            // sigwait(3) of a native program can show the same masks.
            if !Self.text(tasks + thread.text + "/wchan").contains("sigtimedwait") { return signal }
        }
        return nil
    }

    /// The only signal that a thread has not blocked, if its action is to end the process (proc_pid_status(5)).
    private static func awaitedSignal(status: String) -> Int32? {
        let lines = status.split(separator: "\n")
        func mask(_ key: String) -> UInt64? {
            lines.first { $0.hasPrefix(key) }.flatMap { UInt64($0.suffix(16), radix: 16) }
        }
        func bits(_ signals: Int32...) -> UInt64 { signals.reduce(0) { $0 | 1 << UInt64($1 - 1) } }
        guard let blocked = mask("SigBlk:"), let caught = mask("SigCgt:"), let ignored = mask("SigIgn:") else {
            return nil
        }
        // The C library keeps signals from 32 on out of a full set: glibc two, musl three.
        let open = ~blocked & ~bits(SIGKILL, SIGSTOP, 32, 33, 34)
        let harmless = caught | ignored | bits(SIGCHLD, SIGCONT, SIGURG, SIGWINCH, SIGTSTP, SIGTTIN, SIGTTOU)
        // QEMU always catches these two.
        guard caught & bits(SIGSEGV, SIGBUS) != 0, open.nonzeroBitCount == 1, open & harmless == 0 else { return nil }
        return Int32(open.trailingZeroBitCount + 1)
    }

    /// Empty for a file that does not exist yet, or any more.
    private static func text(_ path: String) -> String {
        String(decoding: (try? Kernel.readAll(Handle.open(path: path), limit: 1 << 20)) ?? [], as: UTF8.self)
    }
}
