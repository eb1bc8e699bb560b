// Shows a build's events: a live view on a terminal, plain lines elsewhere.
import CommandSupport
import FoundationEssentials
import Glibc
import Linux
import Reports
import Synchronization

/// Takes events from any thread; writes in order on one.
final class Console: Sendable {
    /// One of the two. Changed where they lie: a second owner would make each change a copy of all that was said.
    private struct View {
        var log: ConsoleLog?
        var live: LiveView?
        var size: TerminalSize
        /// Lines about cache hits that wait for the next tick: a build may have thousands, and each write is a system call.
        var held: [UInt8] = []
        /// While a shell has the terminal, what is to be shown after it.
        var postponed: [BuildEvent]?
        var statistics = BuildStatistics()
    }

    private struct TerminalSize: Equatable {
        let columns: Int
        let rows: Int
    }

    private let view: Mutex<View>
    private let output: Int32
    private let start = ContinuousClock().now
    private let isEnded = Atomic(false)

    /// How often a live view is drawn anew, and a plain log looks for progress lines.
    private static let tickMilliseconds: UInt32 = 100
    /// Beyond, the output of steps that run beside a shell is dropped.
    private static let postponedMax = 10_000
    private static let defaultWidth = 140

    /// `isResult` false keeps standard output free for what a command is asked for, and a build of cache hits
    /// silent unless `showsCacheHits`.
    init(_ flags: LogFlags, isResult: Bool = true, showsCacheHits: Bool = false, isForDocker: Bool = false) throws {
        output = isResult ? STDOUT_FILENO : STDERR_FILENO
        let isTerminal = isatty(output) == 1
        let colours = Self.colours(flags.logColorMode, isTerminal: isTerminal)
        let size = Self.terminalSize(output)
        var options = LogOptions()
        options.level = Self.level(flags)
        options.isPretty = flags.logPretty
        options.isForDocker = isForDocker
        options.hasColours = colours
        options.isSilentWhenCached = !isResult && !showsCacheHits
        options.width = flags.width ?? (isTerminal ? size.columns : isForDocker ? nil : Self.defaultWidth)
        if flags.logTime { options.timePrefix = { _ in Self.clock() + " " } }
        let isLive: Bool = isTerminal && flags.logPretty && options.level != .quiet
        let live = isLive ? LiveView(options, columns: size.columns, rows: size.rows) : nil
        view = Mutex(View(log: isLive ? nil : ConsoleLog(options), live: live, size: size))
        guard options.level != .quiet else { return }
        WorkerThread.detach { [weak self] in
            while let self, !isEnded.load(ordering: .relaxed) {
                tick()
                usleep(Self.tickMilliseconds * 1_000)
            }
        }
    }

    private static func level(_ flags: LogFlags) -> LogOptions.Level {
        if flags.logQuiet { return .quiet }
        if flags.logDebug { return .debug }
        return flags.logVerbose ? .verbose : .normal
    }

    /// Of the events so far.
    var statistics: BuildStatistics { view.withLock { $0.statistics } }

    func show(_ event: BuildEvent) {
        view.withLock { view in
            view.statistics.step(event, at: elapsed)
            switch (event, view.postponed?.count) {
            case (.shellOpened, _):
                show(event, in: &view)
                if let bytes = view.live?.restore() { write(bytes, to: output) }
                view.postponed = []
            case (.shellClosed, let count):
                for event in view.postponed.take() ?? [] { show(event, in: &view) }
                if count ?? 0 >= Self.postponedMax {
                    show(.warning("some output of other steps was dropped while the shell was open"), in: &view)
                }
            case (_, nil): show(event, in: &view)
            case (.transferred, _), (.stageProgress, _): break
            case (.stageOutput, let count?) where count >= Self.postponedMax: break
            default: view.postponed?.append(event)
            }
        }
    }

    private func show(_ event: BuildEvent, in view: inout View) {
        if let bytes = view.live?.step(event, at: elapsed) { write(bytes, to: output) }
        guard let text = view.log?.step(event, at: elapsed), !text.output.isEmpty || !text.errors.isEmpty else {
            return
        }
        if case .stageReused = event, text.errors.isEmpty {
            view.held += text.output.utf8
        } else {
            write(text, after: &view.held)
        }
    }

    private func tick() {
        view.withLock { view in
            guard view.postponed == nil, !isEnded.load(ordering: .relaxed) else { return }
            if let text = view.log?.tick(at: elapsed) { return write(text, after: &view.held) }
            let size = Self.terminalSize(output)
            if size != view.size, let bytes = view.live?.resize(columns: size.columns, rows: size.rows, at: elapsed) {
                write(bytes, to: output)
            }
            view.size = size
            if let bytes = view.live?.tick(at: elapsed) { write(bytes, to: output) }
        }
    }

    /// Writes what stands at the end: the summary, or why it failed; and the terminal as it was.
    func end(failure: String? = nil) {
        isEnded.store(true, ordering: .relaxed)
        view.withLock { view in
            if let text = view.log?.finish(failure: failure, at: elapsed) { write(text, after: &view.held) }
            if let bytes = view.live?.finish(failure: failure, at: elapsed) { write(bytes, to: output) }
        }
    }

    private func write(_ text: ConsoleLog.Text, after held: inout [UInt8]) {
        held += text.output.utf8
        write(held, to: output)
        held.removeAll(keepingCapacity: true)
        write(Array(text.errors.utf8), to: STDERR_FILENO)
    }

    private var elapsed: Duration { start.duration(to: ContinuousClock().now) }

    private func write(_ bytes: [UInt8], to output: Int32) {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = unsafe rest.withUnsafeBytes { unsafe Glibc.write(output, $0.baseAddress, $0.count) }
            // A reader that went away is no reason to stop building.
            guard count > 0 else { return }
            rest = rest.dropFirst(count)
        }
    }

    private static func colours(_ mode: String, isTerminal: Bool) -> Bool {
        mode == "auto" ? isTerminal && (ProcessInfo.processInfo.environment["NO_COLOR"] ?? "").isEmpty : mode == "on"
    }

    /// RFC 3339 in UTC, as werf's --log-time has it.
    private static func clock() -> String { Date().formatted(.iso8601) }

    private static func terminalSize(_ output: Int32) -> TerminalSize {
        var size = winsize()
        guard unsafe ioctl(output, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0 else {
            return TerminalSize(columns: defaultWidth, rows: 24)
        }
        return TerminalSize(columns: Int(size.ws_col), rows: Int(size.ws_row))
    }
}
