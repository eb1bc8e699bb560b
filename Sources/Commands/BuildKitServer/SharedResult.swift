// The result of a served build, for its own client and for the builds that link to it.
import BuildDriver
import DockerFlags
import DockerOutputs
import GRPC
import Stages
import Synchronization
import Tasks

/// Only the build that made a layer can make it again. So while bake keeps that build open, which it does until the targets
/// on top of it are built, those can have it check its layers.
final class SharedResult: Sendable {
    enum Value: Sendable {
        /// `needsFetch`: some layers are only in a remote cache of that build until it has checked them.
        case built([FinishedImage], BuildFacts, needsFetch: Bool = false)
        case answered(BuildCall, CallAnswer)
        case failed(GRPCStatus)
    }

    private struct State {
        /// Has no answer while the images are being built or checked.
        var answer = SharedAnswer<Value>()
        /// Ends the wait of `offer`.
        var wakeup = SharedAnswer<Void>()
        var isClosed = false
    }

    private let state = Mutex(State())

    func value() async throws -> Value { try await state.withLock { $0.answer }.value() }

    /// The value after the build has checked its layers, and rebuilt lost ones. After `close` nothing is checked.
    func checkedValue() async throws -> Value {
        state.withLock { state in
            guard !state.isClosed, state.answer.current != nil else { return }
            state.answer = SharedAnswer()
            state.wakeup.give(())
        }
        return try await value()
    }

    /// Gives the result, and returns after `close`. When `check` throws, the build must offer another result or fail.
    func offer(_ value: Value, check: () async throws -> Void) async throws {
        while true {
            let wakeup = state.withLock { state -> SharedAnswer<Void>? in
                if state.answer.current != nil { state.answer = SharedAnswer() }
                state.answer.give(value)
                state.wakeup = SharedAnswer()
                return state.isClosed ? nil : state.wakeup
            }
            try await wakeup?.value()
            guard state.withLock({ $0.answer.current == nil }) else { return }
            try await check()
        }
    }

    func close() {
        state.withLock { state in
            state.isClosed = true
            state.wakeup.give(())
        }
    }

    /// Called when the build has ended. A result that was given stays.
    func end(with status: GRPCStatus) {
        close()
        state.withLock { $0.answer }.give(.failed(status))
    }
}
