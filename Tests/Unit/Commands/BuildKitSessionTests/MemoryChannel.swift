// A gRPC channel in memory with so little room that a side which does not read blocks the other.
import BuildKitSession
import GRPC
import Glibc
import Linux
import Synchronization
import SystemPackage
import TestSupport

struct MemoryChannel: GRPCChannel {
    typealias Handler = @Sendable (String, GRPCMetadata, any GRPCClientStream) async throws -> Void

    private final class Queue: Sendable {
        let state = Mutex<(messages: [[UInt8]], end: Result<Void, any Error>?)>(([], nil))

        func close(_ end: Result<Void, any Error>) { state.withLock { $0.end = $0.end ?? end } }
    }

    private struct End: GRPCClientStream {
        let input, output: Queue

        func send(_ message: [UInt8]) async throws {
            try await waitUntil("the peer reads", interval: .microseconds(200)) {
                try output.state.withLock { state in
                    guard state.end == nil else { throw GRPCStatus(.unavailable, "closed") }
                    guard state.messages.count < 4 else { return false }
                    state.messages.append(message)
                    return true
                }
            }
        }

        func receive() async throws -> [UInt8]? {
            try await waitUntil("the peer sends", interval: .microseconds(200)) {
                input.state.withLock { !$0.messages.isEmpty || $0.end != nil }
            }
            return try input.state.withLock { state in
                guard state.messages.isEmpty else { return state.messages.removeFirst() }
                try state.end?.get()
                return nil
            }
        }

        func finishSending() { output.close(.success(())) }
    }

    let handler: Handler

    func call<Value>(_ method: String, metadata: GRPCMetadata, _ body: (any GRPCClientStream) async throws -> Value)
        async throws -> Value
    {
        let (up, down) = (Queue(), Queue())
        let client = Task {
            do { try await handler(method, metadata, End(input: up, output: down)) } catch {
                down.close(.failure(error))
            }
            down.close(.success(()))
            up.close(.success(()))
        }
        defer { client.cancel() }
        return try await body(End(input: down, output: up))
    }
}

/// A scratch directory, and sessions whose packs go there.
final class Scratch: Sendable {
    private static let threads = BlockingThreads(count: 2)
    private static let methods = [
        "/moby.filesync.v1.Auth/Credentials", "/moby.buildkit.secrets.v1.Secrets/GetSecret",
        "/moby.sshforward.v1.SSH/CheckAgent",
    ]

    let path = FilePath(TemporaryPath.unique())

    init() throws { try Kernel.ensureDirectory(path.string) }

    deinit { try? Kernel.removeTree(FileName(path.string)) }

    var fileCount: Int {
        get throws { try Kernel.names(in: Kernel.open(FileName(path.string), flags: O_RDONLY | O_DIRECTORY)).count }
    }

    var newPath: @Sendable () -> FilePath { { [path] in path.appending(String(UInt64.random(in: .min ... .max))) } }

    struct Storage: PackStorage {
        let makePath: @Sendable () -> FilePath

        func newPath(for byteCount: Int) -> FilePath { makePath() }
        func pin(_ paths: [FilePath]) -> any Sendable { paths }
    }

    var storage: Storage { Storage(makePath: newPath) }

    func session(_ handler: @escaping MemoryChannel.Handler) -> ClientSession {
        ClientSession(
            MemoryChannel(handler: handler),
            metadata: GRPCMetadata(Self.methods.map { ("x-docker-expose-session-grpc-method", $0) }),
            storage: storage, owner: "ann", threads: Self.threads)
    }
}
