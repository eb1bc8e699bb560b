// One run of etcd as a child process: started, read, stopped and reaped by one blocked thread.
import Glibc
import Linux
import SystemPackage

/// How it ended: the exit code, or 128 and the signal.
struct MemberEnd: Hashable, Sendable {
    let code: Int32
    let isStopped: Bool
}

enum MemberProcess {
    /// After SIGTERM, before SIGKILL. etcd hands its leadership over meanwhile.
    static let stopLimit = Duration.seconds(10)
    /// After it ended: something else may hold its output.
    private static let drainLimit = Duration.seconds(1)
    private static let lineBytesMax = 16 << 10
    /// etcd takes settings from variables, too: it gets none of ours. 3.4 does not start on arm64 without being told so.
    private static let environment = ["PATH=/usr/local/bin:/usr/bin:/bin", "HOME=/", "ETCD_UNSUPPORTED_ARCH=arm64"]

    /// Returns when it has ended. Cancelled, it is asked to end, and killed when it does not. The kernel kills it when
    /// this process ends, too.
    static func run(
        _ arguments: [String], started: @escaping @Sendable (Int32) -> Void,
        log: @escaping @Sendable (String) -> Void
    ) async throws -> MemberEnd {
        do {
            return try await onOwnThread { stop in try live(arguments, stop, started: started, log: log) }
        } catch let error as SystemError { throw error.reason }
    }

    /// The thread that starts it stays until it has ended: the kernel would kill it otherwise.
    private static func live(
        _ arguments: [String], _ stop: StopSignal, started: (Int32) -> Void, log: (String) -> Void
    ) throws -> MemberEnd {
        var command = Command(arguments, environment: environment, .boundToThread)
        // Outside the namespace of a rootless node, it could not open the store.
        command.sharesNamespaces = true
        let child = try ChildProcess(command, output: .pipe, errors: nil)
        started(child.id)
        var cutter = LineCutter(bytesMax: lineBytesMax)
        var isAsked = false
        let end = try child.watch(stop: stop, drainLimit: drainLimit) { _, bytes in
            for line in cutter.take(bytes) {
                switch line {
                case .whole(let text): log(String(decoding: text, as: UTF8.self))
                case .cut(let text): log(String(decoding: text, as: UTF8.self) + "…")
                }
            }
        } stopping: { child, elapsed in
            if !isAsked { child.signal(SIGTERM) }
            isAsked = true
            if elapsed >= stopLimit { child.signal(SIGKILL) }
        }
        if let rest = cutter.finish() { log(String(decoding: rest, as: UTF8.self)) }
        return MemberEnd(code: end.status.code, isStopped: end.stopped != nil)
    }
}
