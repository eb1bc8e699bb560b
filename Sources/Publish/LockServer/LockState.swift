// One lock and the rules by which it changes hands, whoever keeps it (Publishing.md#servers).
import Locks

/// Who has a lock, or had it last: stays when the lease has run out, so that a holder whom nobody followed can go on.
struct LockRecord: Hashable, Sendable {
    let uuid: String
    let isShared: Bool
    /// All with the same uuid, as in werf; 0: it was released.
    var holders: Int

    /// `UUID 1 alone`. The last word is no beginning of another one: what was cut off is no record.
    var text: String { "\(uuid) \(holders) \(isShared ? "shared" : "alone")" }

    init(uuid: String, isShared: Bool, holders: Int) {
        (self.uuid, self.isShared, self.holders) = (uuid, isShared, holders)
    }

    init?(_ text: some StringProtocol) {
        let words = text.split(separator: " ", omittingEmptySubsequences: false)
        guard words.count == 3, !words[0].isEmpty, let holders = Int(words[1]), holders >= 0,
            ["shared", "alone"].contains(words[2])
        else { return nil }
        self.init(uuid: String(words[0]), isShared: words[2] == "shared", holders: holders)
    }
}

struct LockState: Hashable, Sendable {
    var record: LockRecord?
    /// The lease of the record's holders has not run out.
    var isLeased = false
    /// Acquirers with names who asked within a lease's time; who came first is first.
    var waiting: [String] = []

    /// Most that share one lock, and that wait for it with a name.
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
