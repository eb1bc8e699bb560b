// How much each peer has sent of messages whose end is yet to come, over all its links.
import Synchronization

final class UnfinishedBytes: Sendable {
    private let held = Mutex<[String: Int]>([:])

    /// False when it would be more than `most`.
    func hold(_ count: Int, of peer: String, atMost most: Int) -> Bool {
        held.withLock { held in
            let sum = held[peer, default: 0] + count
            guard sum <= most else { return false }
            held[peer] = sum
            return true
        }
    }

    func letGo(_ count: Int, of peer: String) {
        held.withLock { held in
            let rest = held[peer, default: 0] - count
            held[peer] = rest > 0 ? rest : nil
        }
    }
}
