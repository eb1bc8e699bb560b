// The file reads of a client's internal build, passed from its gateway calls to the task of the build.

import BuildDriver
import CommandSupport
import DockerFlags
import GRPC
import Synchronization
import Tasks

/// A source is fetched at its first read. buildx also solves one only to look for a policy, without the build's secrets.
final class SourceReads: Sendable {
    private typealias Answer = SharedAnswer<Result<RemoteSourceReader.File?, GRPCStatus>>

    private static let sourcesMax = 100

    private let sources = Mutex<[String: Definition]>([:])
    private let reads = AsyncStream.makeStream(of: (path: String, address: ContextAddress, answer: Answer).self)
    private let failure = SharedAnswer<GRPCStatus>()

    /// Gives the ref under which the client reads it.
    func add(_ definition: Definition) throws -> String {
        try sources.withLock { sources in
            guard sources.count < Self.sourcesMax else {
                throw UsageError("a build may read \(Self.sourcesMax) sources")
            }
            let ref = "source-\(sources.count)"
            sources[ref] = definition
            return ref
        }
    }

    /// Throws a `GRPCStatus`, with the code `notFound` for a missing file.
    func file(_ request: FileRequest) async throws -> RemoteSourceReader.File {
        guard case .files(let address)? = sources.withLock({ $0[request.ref] })?.address else {
            throw GRPCStatus(.unimplemented, Refusal.rawLLB)
        }
        let answer = Answer()
        if case .terminated = reads.continuation.yield((request.path, address, answer)) {
            throw try await failure.value()
        }
        guard let file = try await answer.value().get() else {
            throw GRPCStatus(.notFound, "\(request.path.prefix(200)): no such file in the repository or archive")
        }
        return file
    }

    /// Returns after `close`.
    func serve(with reader: RemoteSourceReader) async {
        var reader = reader
        for await (path, address, answer) in reads.stream {
            do { answer.give(.success(try await reader.read(path, in: address))) } catch {
                answer.give(.failure(GRPCStatus(.unknown, "\(error)")))
            }
        }
    }

    /// Later reads fail with `status`.
    func close(with status: GRPCStatus?) {
        failure.give(status ?? GRPCStatus(.cancelled, "the build has ended"))
        reads.continuation.finish()
    }

    /// Also fails the reads that wait. `serve` must not be running.
    func end(with status: GRPCStatus?) async {
        close(with: status)
        for await read in reads.stream { if let status = failure.current { read.answer.give(.failure(status)) } }
    }
}
