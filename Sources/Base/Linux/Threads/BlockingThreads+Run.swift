// Runs a synchronous function on the threads that may block.

extension BlockingThreads {
    package func run<Value: Sendable>(_ work: @Sendable () throws -> Value) async throws -> Value {
        try await withTaskExecutorPreference(self) { try await Self.leavingActor(work) }
    }

    /// An actor with an executor of its own would keep the work, whatever the task prefers.
    @concurrent private static func leavingActor<Value: Sendable>(_ work: @Sendable () throws -> Value) async throws
        -> Value
    {
        try work()
    }
}
