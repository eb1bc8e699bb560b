// Limits and spaces the attempts at one publication.
import Digests
import Ledgers

/// All variants of a digest share one compare-and-set, so a publisher can lose to each of the others in turn. The limit
/// on attempts is therefore high while others make progress, and low while nobody does.
struct PublishAttempts {
    /// Attempts on a list that has no newer record than the one before.
    private static let stalledMax = 16
    private static let countMax = 1_000
    /// Attempts that follow at once. Before later ones comes a random pause, whose bound doubles: otherwise N publishers
    /// make N² attempts.
    private static let immediateMax = 2
    private static let pauseMin = Duration.milliseconds(500)
    private static let doublingsMax = 5

    private var count = 0
    private var stalled = 0
    private var newest: Int64?

    /// Before the next attempt.
    ///
    /// - Parameter seed: gives a random text.
    func pause(seed: () -> String) -> Duration? {
        guard count - stalled >= Self.immediateMax else { return nil }
        let share = Int(BlobDigest(of: Array(seed().utf8)).hex.prefix(2), radix: 16) ?? 0
        return Self.pauseMin * (1 << min(count - stalled - Self.immediateMax, Self.doublingsMax)) * share / 256
    }

    /// False when no attempt is left.
    mutating func begin(on list: PublicationList) -> Bool {
        if count > 0, list.greatestTimestamp == newest { stalled += 1 }
        count = count + 1
        newest = list.greatestTimestamp
        return stalled < Self.stalledMax && count <= Self.countMax
    }

    func exhausted(_ stage: String) -> PublishingError {
        PublishingError("the stage \(stage) was published by other builds \(count - 1) times in a row: build again")
    }
}
