// Decides when a layer that cannot be fetched is lost, and when its loss uses an attempt of the stage that needs it.
import Digests
import Scheduling

/// This counts failed fetches by layer, and losses by producer. A failed attempt names one layer, however many are
/// missing, so a miss must not use an attempt. Retries are bounded all the same: misses lead to a loss, and repeated
/// losses use attempts.
struct LayerMisses: Sendable {
    /// One miss may be a lost connection.
    private static let missesMax = 2
    private static let uncountedLossesMax = 2

    private var misses: [BlobDigest: Int] = [:]
    /// By the stage that built the layer: a rebuilt layer may have another digest.
    private var losses: [Scheduler.StageIndex: Int] = [:]

    var isEmpty: Bool { misses.isEmpty }

    /// True when the layer now counts as lost.
    mutating func noteMiss(of layer: BlobDigest) -> Bool {
        let count = misses[layer, default: 0] + 1
        misses[layer] = count < Self.missesMax ? count : nil
        return count >= Self.missesMax
    }

    mutating func noteFetch(of layer: BlobDigest) { misses[layer] = nil }

    /// True when the loss uses an attempt.
    mutating func noteLoss(builtBy stage: Scheduler.StageIndex) -> Bool {
        losses[stage, default: 0] += 1
        return losses[stage, default: 0] > Self.uncountedLossesMax
    }
}
