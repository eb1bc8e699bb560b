// This process's standard input and standard error as the terminal of shells, one at a time.
import FoundationEssentials
import Glibc
import Linux
import Reports
import Solver
import Stages
import Synchronization
import SystemPackage

// Safety: structures are passed to system calls for the length of the call only.

final class UserTerminal: SharedTerminal {
    private struct State {
        var lastJob = 0
        /// Those that may still open a shell.
        var jobs: Set<Int> = []
        var holder: Int?
        /// To be restored; nil unless a shell has a real terminal.
        var modes: termios?
        var errorShells = 0
        var isHungUp = false
    }

    private static let pollMilliseconds: CInt = 250

    /// Where the user types, if the log goes elsewhere.
    private let screen: Handle? =
        isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) != 1 ? try? Kernel.open("/dev/tty", flags: O_WRONLY) : nil
    private let errorShellsMax: Int
    private let report: @Sendable (BuildEvent) -> Void
    private let state = Mutex(State())

    init(keepsGoing: Bool, report: @escaping @Sendable (BuildEvent) -> Void) {
        errorShellsMax = keepsGoing ? .max : 1
        self.report = report
    }

    var hadErrorShell: Bool { state.withLock { $0.errorShells > 0 } }

    /// Ends the open shell, and declines all later ones.
    func hangUp() {
        state.withLock { state in
            state.isHungUp = true
            release(&state)
        }
    }

    func lend(for purpose: Introspection, on node: String, _ job: (@escaping TerminalExchange) async throws -> Void)
        async throws
    {
        let number = state.withLock { state in
            state.lastJob += 1
            return state.jobs.insert(state.lastJob).memberAfterInsert
        }
        defer {
            state.withLock { state in
                state.jobs.remove(number)
                if state.holder == number { release(&state) }
            }
        }
        try await job { request in
            if case .open(let notice) = request { return self.open(for: number, purpose, on: node, notice) }
            guard self.state.withLock({ $0.holder == number }) else { return TerminalReply(.closed) }
            return try await onOwnThread { stop in
                guard case .write(let bytes) = request else { return self.read(for: number, stop) }
                return TerminalReply(
                    (try? (self.screen?.descriptor ?? .standardError).writeAll(bytes)) == nil ? .closed : .open)
            }
        }
    }

    func waitUntilFree() async {
        while state.withLock({ $0.holder != nil }), (try? await Task.sleep(for: .milliseconds(50))) != nil {}
    }

    private func open(for job: Int, _ purpose: Introspection, on node: String, _ notice: String) -> TerminalReply {
        state.withLock { state in
            guard !state.isHungUp, state.jobs.contains(job), purpose == .stage || state.errorShells < errorShellsMax
            else {
                return TerminalReply(.closed)
            }
            guard state.holder == nil else { return TerminalReply(.busy) }
            state.holder = state.jobs.remove(job)
            if purpose != .stage { state.errorShells += 1 }
            let place = node.isEmpty ? "this host" : "node \(node)"
            report(.shellOpened(notice: "\(notice)\nIt runs on \(place), and changes no image. Type exit to leave it."))
            _ = try? screen?.descriptor.writeAll(
                "A shell on \(HarmlessText.title(place)): type exit to leave it.\n".utf8)
            var modes = termios()
            guard unsafe tcgetattr(STDIN_FILENO, &modes) == 0 else { return TerminalReply(.open) }
            state.modes = modes
            unsafe cfmakeraw(&modes)
            _ = unsafe tcsetattr(STDIN_FILENO, TCSADRAIN, &modes)
            var reply = Self.sizedReply()
            reply.kind = ProcessInfo.processInfo.environment["TERM"] ?? "xterm"
            return reply
        }
    }

    private func release(_ state: inout State) {
        guard state.holder.take() != nil else { return }
        if var modes = state.modes.take() { _ = unsafe tcsetattr(STDIN_FILENO, TCSANOW, &modes) }
        report(.shellClosed)
    }

    private func read(for job: Int, _ stop: StopSignal) -> TerminalReply {
        var watched = [STDIN_FILENO, stop.handle.raw].map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
        _ = unsafe poll(&watched, 2, Self.pollMilliseconds)
        // What is typed after the shell has ended is not its input.
        let (isHolder, isTerminal) = state.withLock { ($0.holder == job, $0.modes != nil) }
        guard isHolder, watched[1].revents == 0 else { return TerminalReply(.closed) }
        var reply = Self.sizedReply()
        guard watched[0].revents != 0 else { return reply }
        var buffer = [UInt8](repeating: 0, count: 4 << 10)
        let count = unsafe Glibc.read(STDIN_FILENO, &buffer, buffer.count)
        if count < 0, errno == EINTR || errno == EAGAIN { return reply }
        guard count > 0 else { return TerminalReply(isTerminal ? .closed : .endOfInput) }
        reply.input = Array(buffer[..<count])
        return reply
    }

    private static func sizedReply() -> TerminalReply {
        var reply = TerminalReply(.open)
        var size = winsize()
        let isKnown = unsafe ioctl(STDIN_FILENO, UInt(TIOCGWINSZ), &size) == 0 && size.ws_col > 0
        (reply.columns, reply.rows) = isKnown ? (size.ws_col, size.ws_row) : (80, 24)
        return reply
    }
}
