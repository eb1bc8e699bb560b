// Lets one transfer at a time fetch files for a cache key, as long as it makes progress.
import Synchronization
import Tasks

final class TransferTurns<Key: Hashable & Sendable>: Sendable {
    private final class Turn: Sendable {
        let byteCount = Atomic(0)
        let end = SharedAnswer<Void>()
    }

    private struct StillRunning: Error {}

    /// A transfer that gets fewer bytes during one `pause` loses its turn to one that waits, and goes on beside it.
    private static var bytesMin: Int { 256 << 10 }

    private let pause: @Sendable () async throws -> Void
    private let turns = Mutex<[Key: Turn]>([:])

    init(pause: @escaping @Sendable () async throws -> Void = { try await Task.sleep(for: .seconds(10)) }) {
        self.pause = pause
    }

    /// - Parameter work: reports how many bytes it has got so far.
    func run<Value>(_ key: Key, _ work: ((Int) -> Void) async throws -> Value) async throws -> Value {
        let turn = Turn()
        try await take(key, for: turn)
        defer {
            turns.withLock { if $0[key] === turn { $0[key] = nil } }
            turn.end.give(())
        }
        return try await work { turn.byteCount.store($0, ordering: .relaxed) }
    }

    private func take(_ key: Key, for turn: Turn) async throws {
        var stalled: Turn?
        while true {
            try Task.checkCancellation()
            let current = turns.withLock { turns -> Turn? in
                guard let current = turns[key], current !== stalled else {
                    turns[key] = turn
                    return nil
                }
                return current
            }
            guard let current else { return }
            let before = current.byteCount.load(ordering: .relaxed)
            do {
                try await Deadline.within(.zero, sleep: { [pause] _ in try await pause() }, otherwise: StillRunning()) {
                    try await current.end.value()
                }
            } catch is StillRunning {
                if current.byteCount.load(ordering: .relaxed) - before < Self.bytesMin { stalled = current }
            }
        }
    }
}
