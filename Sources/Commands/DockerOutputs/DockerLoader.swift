// Gives an archive to `docker load`, which knows the user's daemon from DOCKER_HOST and its contexts.
import CommandSupport
import Glibc
import Linux
import Publishing
import SystemPackage

// Safety: bytes are written within the call that gives them.

struct DockerLoader: Sendable {
    private let command: Command

    /// Bytes of its output that an error repeats.
    private static let messageBytesMax = 4 << 10

    init(program: String = "docker") throws(UsageError) {
        do { command = try Command(user: program, ["load"]) } catch {
            throw UsageError(
                "--load needs the program \(program), which is not in PATH: install it, or use "
                    + "--output type=docker,dest=FILE")
        }
    }

    /// Blocks until the program has ended, and gives the start of its output. The process must ignore SIGPIPE.
    @discardableResult
    func load(_ body: (@escaping ByteSink) async throws -> Void) async throws -> String {
        // A file, since nothing reads a pipe while the archive is written.
        let log = try ChildIO.memoryFile(holding: [])
        var input: Handle?
        let child = try start(log: log, input: &input)
        defer { child.end() }
        let (status, isWhole) = try await withTaskCancellationHandler {
            let isWhole = try await unsafe Self.feed(input.take(), body)
            return (try child.wait(), isWhole)
        } onCancel: {
            child.signal(SIGKILL)
        }
        try Task.checkCancellation()
        try log.descriptor.seek(offset: 0, from: .start)
        let output = String(decoding: try Kernel.readChunk(log, count: Self.messageBytesMax), as: UTF8.self)
        guard status != .exited(0) || !isWhole else { return output }
        let cause = status == .exited(0) ? "ended before it had read the image" : status.text
        let lines = output.split(whereSeparator: \.isNewline).map { "\n  " + $0 }.joined()
        throw PublishingError("`docker load` \(cause): check that `docker info` reaches the daemon" + lines)
    }

    /// Only the child keeps the reading end, so a write fails once it is gone.
    private func start(log: Handle, input: inout Handle?) throws -> ChildProcess {
        let pipe = try ChildIO.pipe()
        input = pipe.write
        return try ChildProcess(command, input: pipe.read, output: .handle(log), errors: nil)
    }

    /// Closes `input`. False when the program stopped reading.
    private static func feed(
        _ input: consuming Handle?, _ body: (@escaping ByteSink) async throws -> Void
    ) async throws -> Bool {
        guard let input else { return false }
        defer { withExtendedLifetime(input) {} }
        do {
            try await unsafe body(StreamDestination.sink(input.descriptor, "docker load"))
            return true
        } catch let error as SystemError where error.reason == .brokenPipe { return false }
    }
}
