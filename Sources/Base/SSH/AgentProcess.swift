// OpenSSH's ssh-agent as a child that ends with this process, however that ends.
import Glibc
import Linux
import Synchronization

/// Its socket has no name once the keys are loaded: nothing is left behind, and no other program can find it.
final class AgentProcess: Sendable {
    /// For starting, and for decrypting one key.
    private static let timeout = Duration.seconds(60)

    let socket: Handle
    private let child: ChildProcess
    /// Lets the thread end that the child is bound to.
    private let released: StopSignal

    /// - Parameter rejected: hears of each key that can't be loaded.
    init(keys: [SSHKey], host: SSHHost, rejected: (SSHAgentError) throws -> Void) throws {
        let directory = try SocketDirectory(temporaryDirectory: host.environment["TMPDIR"])
        defer { withExtendedLifetime(directory) {} }
        // Debian's ssh-agent is setgid, and gaining a group would clear the parent-death signal.
        let line = [
            try host.program("setpriv", of: "util-linux"), "--no-new-privs", "--",
            try host.program("ssh-agent", of: "openssh-client"), "-D", "-s", "-a", directory.socket,
        ]
        (child, released, socket) = try Self.start(Command(line, environment: [], .boundToThread), at: directory.socket)
        for key in keys {
            if let problem = try Self.add(key, to: directory.socket, host) { try rejected(problem) }
        }
    }

    deinit {
        child.end()
        released.raise()
    }

    private static func start(_ command: Command, at path: String) throws -> (ChildProcess, StopSignal, Handle) {
        let started = try StopSignal()
        let released = try StopSignal()
        let outcome = Mutex<Result<ChildProcess, any Error>>(.failure(SSHAgentError("no thread is left")))
        let hasThread = WorkerThread.detach {
            outcome.withLock { $0 = Result { try ChildProcess(command, output: .lossyPipe, errors: nil) } }
            started.raise()
            try? released.handle.waitUntilReadable()
        }
        var said = ""
        do {
            if hasThread { try started.handle.waitUntilReadable() }
            let child = try outcome.withLock { try $0.get() }
            // It prints its variables when it listens.
            try child.output?.waitUntilReadable(until: .now + timeout)
            said = String(decoding: try child.output.map { try Kernel.readChunk($0) } ?? [], as: UTF8.self)
            return (child, released, try Kernel.open(try FileName(path), flags: Kernel.pathOnly))
        } catch {
            released.raise()
            throw SSHAgentError("cannot start ssh-agent: \(said.split(separator: "\n").first ?? "\(error)")")
        }
    }

    /// Why the key was not added; nil when it was.
    ///
    /// Without a controlling terminal ssh-add reads the passphrase from standard input, so it is in no argument, variable
    /// or file. The key takes the place of the unused standard output, as a private copy in memory: ssh-add refuses a file
    /// that others can read, and werf does not.
    private static func add(_ key: SSHKey, to socket: String, _ host: SSHHost) throws -> SSHAgentError? {
        let copy = try ChildIO.memoryFile(holding: key.normalized)
        try Kernel.changeMode(of: copy, 0o600)
        let name = "/proc/self/fd/1"
        let line = [
            try host.program("setsid", of: "util-linux"), try host.program("ssh-add", of: "openssh-client"), "-q", "-k",
            name,
        ]
        let child = try ChildProcess(
            Command(line, environment: ["SSH_AUTH_SOCK=\(socket)", "SSH_ASKPASS_REQUIRE=never"], .sameGroup),
            input: ChildIO.memoryFile(holding: Array("\(key.passphrase ?? "")\n".utf8)), output: .handle(copy),
            errors: .pipe)
        var said: [UInt8] = []
        let end = try child.watch(timeout: timeout) { _, bytes in said = (said + bytes).suffix(1_024) }
        guard end.status != .exited(0) else { return nil }
        let text = String(decoding: said, as: UTF8.self).replacing(name, with: key.path)
        let reason =
            end.stopped != nil
            ? "ssh-add timed out after \(timeout)"
            : text.contains("Enter passphrase")
                ? "wrong passphrase" : text.split(whereSeparator: \.isNewline).joined(separator: " ")
        return SSHAgentError("cannot load the SSH key \(key.path): \(reason)")
    }
}
