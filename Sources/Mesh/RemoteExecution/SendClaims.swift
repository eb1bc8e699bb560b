// Keeps a client from uploading the same content to several nodes at once.
import Digests
import MeshProtocol
import Synchronization

/// `SendClaims` records what a client is sending, and which node has received it. The upload to a second node waits,
/// and that node then fetches the content from the first.
package final class SendClaims: Sendable {
    private struct State {
        var claimed: Set<BlobDigest> = []
        var waiters: [CheckedContinuation<Void, Never>] = []
        /// This is the node that last received each file. Few files are sent twice.
        var takers: [BlobDigest: String] = [:]
    }

    private let state = Mutex(State())

    package init() {}

    /// Claims and returns the digests that no other task is sending. The caller must give them back.
    func claim(_ digests: [BlobDigest]) -> [BlobDigest] {
        state.withLock { state in digests.filter { state.claimed.insert($0).inserted } }
    }

    func giveBack(_ digests: [BlobDigest]) {
        let waiters = state.withLock { state in
            state.claimed.subtract(digests)
            defer { state.waiters = [] }
            return state.waiters
        }
        for waiter in waiters { waiter.resume() }
    }

    func note(_ digests: [BlobDigest], wereSentTo node: String) {
        state.withLock { state in for digest in digests { state.takers[digest] = node } }
    }

    /// Returns the nodes that received some of the digests, the one with the most first.
    func takers(of digests: [BlobDigest]) -> [String] {
        let counts = state.withLock { state in
            digests.reduce(into: [String: Int]()) { counts, digest in
                if let taker = state.takers[digest] { counts[taker, default: 0] += 1 }
            }
        }
        let sorted = counts.sorted { ($1.value, $0.key) < ($0.value, $1.key) }
        return sorted.prefix(NeedsQuery.takersMax).map(\.key)
    }

    /// Returns when something was given back, and at once when nothing of `digests` is claimed. Whoever claims gives back,
    /// also when it fails or is cancelled: so nobody waits for ever.
    func waitForChange(of digests: [BlobDigest]) async {
        await withCheckedContinuation { continuation in
            let mustWait = state.withLock { state in
                guard digests.contains(where: state.claimed.contains) else { return false }
                state.waiters.append(continuation)
                return true
            }
            if !mustWait { continuation.resume() }
        }
    }
}
