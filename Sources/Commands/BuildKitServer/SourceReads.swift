// The file reads of a client's internal build, passed from its gateway calls to the task of the build.

import CommandSupport
import DockerBuilds
import DockerFlags
import GRPC
import Synchronization
import Tasks

/// A source is fetched at its first read. buildx also solves one only to look for a policy, without the build's secrets.
final class SourceReads: Sendable {
    private typealias Answer = SharedAnswer<Result<[UInt8]?, GRPCStatus>>
    private typealias Read = (request: FileRequest, answer: Answer)

    private static let sourcesMax = 100
    /// buildx reads one file at a time.
    private static let waitingMax = 100

    private let sources = Mutex<[String: Definition]>([:])
    private let reads = AsyncStream.makeStream(of: Read.self, bufferingPolicy: .bufferingOldest(waitingMax))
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
    func file(_ request: FileRequest) async throws -> [UInt8] {
        let answer = Answer()
        guard case .enqueued = reads.continuation.yield((request, answer)) else {
            throw failure.current ?? GRPCStatus(.resourceExhausted, "\(Self.waitingMax) reads are waiting already")
        }
        guard let file = try await answer.value().get() else {
            throw GRPCStatus(.notFound, "\(request.path.prefix(200)): no such file in the repository")
        }
        return file
    }

    /// Returns after `close`, and then throws the first failure: bake takes any error of `StatFile` for a missing file, and
    /// would go on without the repository's bake file.
    func serve(with reader: RemoteSourceReader) async throws {
        var reader = reader
        var first = GRPCStatus?.none
        for await (request, answer) in reads.stream {
            do {
                if let first { throw first }
                guard case .files(let address)? = sources.withLock({ $0[request.ref] })?.address else {
                    throw UsageError(Refusal.rawLLB)
                }
                answer.give(.success(try await reader.read(request.path, in: address)))
            } catch {
                let status = first ?? GRPCStatus(.unknown, "\(error)")
                answer.give(.failure(status))
                first = status
            }
        }
        if let first { throw first }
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
