// Defines the rules by which a lock changes its holder, for both kinds of keeper (Publishing.md#servers).
import Locks

/// The record says who holds a lock or held it last. It outlives the lease, so that a holder whose lease expired can go
/// on if nobody has taken the lock since.
struct LockRecord: Hashable, Sendable {
    let uuid: String
    let isShared: Bool
    /// The number of holders, which share the uuid as in werf. It is 0 after the release.
    var holders: Int

    /// `UUID 1 alone`. Neither last word is a prefix of the other, so a truncated text does not parse.
    var text: String { "\(uuid) \(holders) \(isShared ? "shared" : "alone")" }

    init(uuid: String, isShared: Bool, holders: Int) {
        self.uuid = uuid
        self.isShared = isShared
        self.holders = holders
    }

    init?(_ text: some StringProtocol) {
        let words = text.split(separator: " ", omittingEmptySubsequences: false)
        guard words.count == 3, !words[0].isEmpty, let holders = Int(words[1]), holders >= 0,
            ["shared", "alone"].contains(words[2])
        else { return nil }
        self.init(uuid: String(words[0]), isShared: words[2] == "shared", holders: holders)
    }
}

/// This is a snapshot of one lock. Its methods are pure: they decide a change, and the keeper applies it.
struct LockState: Hashable, Sendable {
    var record: LockRecord?
    /// The lease of the record's holders has not run out.
    var isLeased = false
    /// The named acquirers that asked within one lease time, the earliest first.
    var waiting: [String] = []

    /// The most holders of a shared lock, and the most named waiters.
    static let holdersMax = 10_000
    static let waitingMax = 100

    enum Acquisition: Hashable {
        /// A new lease begins.
        case take(LockRecord)
        /// The lease that is there goes on.
        case join(LockRecord)
        case wait
    }

    /// - Parameter uuid: a new one, for whoever gets the lock alone or first.
    func acquiring(_ wish: LockWish, uuid: String) -> Acquisition {
        guard !isLeased else {
            guard var record, wish.isShared, record.isShared, record.holders < Self.holdersMax else { return .wait }
            record.holders += 1
            return .join(record)
        }
        guard waiting.first.map({ $0 == wish.acquirer }) ?? true else { return .wait }
        return .take(LockRecord(uuid: uuid, isShared: wish.isShared, holders: 1))
    }

    enum Renewal: Hashable {
        case prolong
        /// The lease had run out, and nobody has taken the lock since.
        case restore
        /// It was released: the call was under way meanwhile.
        case nothing
    }

    func renewing(_ uuid: String) throws(LockRefusal) -> Renewal {
        guard let record else { throw .notLeased }
        guard record.uuid == uuid else { throw .leasedByOther }
        guard record.holders > 0 else { return .nothing }
        return isLeased ? .prolong : .restore
    }

    /// The record without this holder; nil: nothing changes.
    func releasing(_ uuid: String) -> LockRecord? {
        guard var record, record.uuid == uuid, record.holders > 0 else { return nil }
        record.holders -= 1
        return record
    }
}
