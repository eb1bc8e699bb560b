// What a node gives of its blobs at this moment, and gave: it does not leave while somebody takes them.
import CommandSupport
import HTTPMessages
package import MeshProtocol
import Synchronization

package final class GivenBlobs: Sendable {
    private struct State {
        var underWay = 0
        var byteCount: Int64 = 0
        var history = TrafficHistory()
        /// When the last one ended.
        var endedAt: ContinuousClock.Instant?
    }

    /// One answer, while it is being sent.
    private final class Gift: Sendable {
        private let given: GivenBlobs

        init(_ given: GivenBlobs, byteCount: Int64) {
            self.given = given
            given.state.withLock { state in
                state.underWay += 1
                state.byteCount += byteCount
                state.history.add(byteCount, at: Clock.seconds / 60)
            }
        }

        deinit {
            given.state.withLock { state in
                state.underWay -= 1
                state.endedAt = .now
            }
        }
    }

    private let state = Mutex(State())

    init() {}

    /// Bytes of all answers, also of those that broke off.
    package var byteCount: Int64 { state.withLock { $0.byteCount } }

    package func byteCounts(_ query: UsageQuery) -> [Int64] { state.withLock { $0.history }.totals(query) }

    /// Whether nobody takes anything, nor did a moment ago: what is fetched in parts is asked for again and again.
    package func isQuiet(for pause: Duration) -> Bool {
        state.withLock { state in
            state.underWay == 0 && state.endedAt.map { $0.duration(to: .now) >= pause } != false
        }
    }

    /// Counts bytes as under way while `send` runs.
    func counting(_ byteCount: Int64, _ send: () async throws -> Void) async rethrows {
        let gift = Gift(self, byteCount: byteCount)
        defer { withExtendedLifetime(gift) {} }
        try await send()
    }

    /// The same answer, under way until it was sent.
    func counted(_ response: ServedResponse) -> ServedResponse {
        guard case .file(let part) = response.body else { return response }
        let gift = Gift(self, byteCount: part.count)
        var counted = response
        counted.body = .file(
            FilePart(descriptor: part.descriptor, offset: part.offset, count: part.count) {
                withExtendedLifetime((part, gift)) {}
            })
        return counted
    }
}
