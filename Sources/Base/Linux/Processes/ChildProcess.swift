// A started program: the one place that spawns, signals and reaps.
import CLinux
import Glibc
import Synchronization

// Safety: argument arrays live until the child is started; descriptors belong to handles.

/// It inherits three descriptors and no other, and every signal in its default state. It is killed and reaped with the last
/// reference at the latest. One thread at a time waits for it.
package final class ChildProcess: Sendable {
    /// Where the standard output or standard error goes.
    package enum Stream: Sendable {
        case null
        case handle(Handle)
        /// A new pipe, to be read from `output` or `errors`.
        case pipe
        /// The same, but what does not fit is lost: the child never waits for us.
        case lossyPipe
        /// As `pipe`, with a socket's larger buffer.
        case socket

        fileprivate func open() throws(SystemError) -> (ours: Handle?, theirs: Handle?) {
            switch self {
            case .null: return (nil, nil)
            case .handle(let handle): return (nil, handle)
            case .socket:
                let (ours, theirs) = try ChildIO.socketPair()
                return (ours, theirs)
            case .pipe, .lossyPipe:
                let pipe = try ChildIO.pipe()
                if case .lossyPipe = self {
                    try Kernel.checkShim(linux_no_wait_writes(pipe.write.raw), "open", "a pipe")
                }
                return (pipe.read, pipe.write)
            }
        }
    }

    package let id: Int32
    /// Readable when the process has ended.
    package let exit: Handle
    /// Our ends of the streams that were created for it.
    package let output: Handle?
    package let errors: Handle?
    /// Nil until it is reaped; from then on its id may be another process's.
    private let status = Mutex<ExitStatus?>(nil)

    /// Without `input` it reads /dev/null; with nil for `errors`, its standard error goes where its output does.
    package init(_ command: Command, input: Handle? = nil, output: Stream, errors: Stream?) throws(SystemError) {
        let output = try output.open()
        let errors = try errors?.open()
        let id = try Self.spawn(command, streams: [input, output.theirs, (errors ?? output).theirs])
        let exit = linux_pidfd(id)
        guard exit >= 0 else {
            Rootless.signal(SIGKILL, to: id)
            _ = try? Self.reap(id)
            throw SystemError(call: "watch", path: command.arguments[0], code: -exit)
        }
        self.id = id
        self.exit = Handle(owning: exit)
        self.output = output.ours
        self.errors = errors?.ours
    }

    deinit { end() }

    private static func spawn(_ command: Command, streams: [Handle?]) throws(SystemError) -> pid_t {
        guard let path = command.arguments.first else { throw SystemError(call: "start", path: "", code: EINVAL) }
        let arguments = try CStrings(command.arguments)
        let environment = try CStrings(command.environment)
        defer { withExtendedLifetime((streams, arguments, environment)) {} }
        let raw = streams.map { $0?.raw ?? -1 }
        if !command.sharesNamespaces, let rootless = Rootless.current {
            let id = rootless.spawnOutside(arguments, environment, streams: raw, command.attachment)
            return try Kernel.checkShim(id, "start", path)
        }
        let id =
            command.attachment == .boundToThread
            ? unsafe linux_spawn_bound(arguments.pointers, environment.pointers, raw)
            : unsafe linux_spawn(arguments.pointers, environment.pointers, raw, command.attachment == .ownGroup ? 1 : 0)
        return try Kernel.checkShim(id, "start", path)
    }

    private static func reap(_ id: pid_t) throws(SystemError) -> ExitStatus {
        var raw: Int32 = 0
        while unsafe waitpid(id, &raw, 0) < 0 {
            guard errno == EINTR else { throw SystemError(call: "wait for", path: "a process", code: errno) }
        }
        return ExitStatus(raw: raw)
    }

    /// Does nothing once it is reaped.
    package func signal(_ number: CInt) {
        status.withLock { if $0 == nil { Rootless.signal(number, to: id) } }
    }

    /// For a child in our own process group, whose helpers would outlive it. Does nothing once it is reaped.
    package func killWithDescendants() {
        status.withLock { if $0 == nil { Self.killTree(id) } }
    }

    /// A stopped process starts and reaps no child, so the ids that it lists stay its children's.
    private static func killTree(_ id: pid_t) {
        Rootless.signal(SIGSTOP, to: id)
        let list = try? Kernel.readAll(Handle.open(path: "/proc/\(id)/task/\(id)/children"), limit: 1 << 20)
        for child in String(decoding: list ?? [], as: UTF8.self).split(separator: " ").compactMap({ pid_t($0) }) {
            killTree(child)
        }
        Rootless.signal(SIGKILL, to: id)
    }

    /// Blocks until it has ended, and reaps it.
    package func wait() throws(SystemError) -> ExitStatus {
        if let known = status.withLock({ $0 }) { return known }
        // If it cannot be reaped, its id is not ours to signal either.
        var ended = ExitStatus.signaled(SIGKILL)
        defer { status.withLock { $0 = ended } }
        ended = try Self.reap(id)
        return ended
    }

    /// Kills and reaps it, unless that is done.
    package func end() {
        signal(SIGKILL)
        _ = try? wait()
    }
}
