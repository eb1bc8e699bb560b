// Serves a node's records on a thread of their own, so that they and the node's steps never wait for each other.
import Linux
package import MeshProtocol
import Synchronization
package import SystemPackage

package final class RecordStore: Sendable {
    private static let sweepInterval = Duration.seconds(2)

    private let directory: RecordDirectory
    private let limits: RecordLimits
    private let now: @Sendable () -> Int64
    private let refusal: @Sendable (_ buildClass: String) -> String?
    private let thread = BlockingThreads(count: 1)
    /// Nil until the directory was read.
    private let replicas = Mutex<ReplicaSet?>(nil)
    private let lastMetrics = Mutex(RecordMetrics())

    /// - Parameters:
    ///   - now: Unix milliseconds.
    ///   - refusal: why the node stores nothing for a class at the moment.
    package init(
        at path: FilePath, limits: RecordLimits, now: @escaping @Sendable () -> Int64,
        refusal: @escaping @Sendable (_ buildClass: String) -> String?
    ) {
        directory = RecordDirectory(path: path)
        self.limits = limits
        self.now = now
        self.refusal = refusal
    }

    package var metrics: RecordMetrics { lastMetrics.withLock { $0 } }

    package func answer(_ query: RecordQuery, from caller: RecordCaller) async throws -> RecordAnswer {
        if case .append(let summary, _, _) = query, let reason = refusal(summary.buildClass) {
            throw RecordError(reason)
        }
        return try await withReplicas { try $0.answer(query, from: caller, at: self.now()) }
    }

    /// Runs until it is cancelled. A directory that cannot be read is reported to the clients that ask.
    package func run() async {
        repeat {
            try? await withReplicas { $0.sweep(at: self.now()) }
        } while (try? await Task.sleep(for: Self.sweepInterval)) != nil
    }

    @concurrent private func withReplicas<Value: Sendable>(_ body: @Sendable (inout ReplicaSet) throws -> Value)
        async throws -> Value
    {
        try await withTaskExecutorPreference(thread) {
            try replicas.withLock { stored in
                var set = try stored.take() ?? ReplicaSet(directory, limits, now: now())
                defer {
                    lastMetrics.withLock { $0 = set.metrics }
                    stored = set
                }
                return try body(&set)
            }
        }
    }
}
