// Defines the etcd keys of a lock, and the transactions that change its holder.
import Etcd

/// These are the keys of one lock.
///
/// ```
/// weft/l/CLIENT/PROJECT.DIGEST/holder       who has it, or had it last: `UUID 1 alone`
/// weft/l/CLIENT/PROJECT.DIGEST/lease        there while that holder's lease lives: the address that he called from
/// weft/l/CLIENT/PROJECT.DIGEST/wait/NAME    there while that acquirer goes on asking
/// weft/l/@ADDRESS/CLIENT/PROJECT.DIGEST     there until whoever took it from that address gives it back, or is forgotten
/// weft/l/@@ADDRESS/CLIENT/PROJECT.DIGEST    there from then on, as long as it is known that he gave it back
/// ```
/// Only etcd measures time: the keys `lease` and `wait` expire with their etcd leases. Each change compares the
/// holder's key with the one that was read, so of two concurrent changes of the holder one fails.
struct LockKeys: Sendable {
    private let prefix: String
    private let path: String
    private var top: String { "\(prefix)l/\(path)/" }

    /// The keys of all locks, or of those of one client ID.
    static func all(_ prefix: String) -> KeyRange { range("\(prefix)l/") }
    static func all(_ prefix: String, of client: String) -> KeyRange { range("\(prefix)l/\(client)/") }
    /// One key for each lock that was taken from the address and not released.
    static func taken(_ prefix: String, from address: String) -> KeyRange { range(Tally.taken.top(prefix, address)) }
    /// One key for each lock that the address released recently.
    static func released(_ prefix: String, by address: String) -> KeyRange {
        range(Tally.released.top(prefix, address))
    }

    /// A tally counts the locks of each address. Its marks cannot occur in a client ID.
    private enum Tally: String {
        case taken = "@"
        case released = "@@"

        func top(_ prefix: String, _ address: String) -> String { "\(prefix)l/\(rawValue)\(address)/" }
    }

    init(_ lock: LockID, prefix: String) {
        self.prefix = prefix
        path = "\(lock.client)/\(lock.name)"
    }

    private static func range(_ text: String) -> KeyRange { .all(startingWith: Array(text.utf8)) }

    /// The keys of this lock; the first two come first.
    var all: KeyRange { Self.range(top) }

    private var holder: [UInt8] { Array("\(top)holder".utf8) }
    private var lease: [UInt8] { Array("\(top)lease".utf8) }
    private func key(_ tally: Tally, _ address: String) -> [UInt8] { Array((tally.top(prefix, address) + path).utf8) }
    private var waits: String { "\(top)wait/" }

    func wait(_ acquirer: String) -> [UInt8] { Array("\(waits)\(acquirer)".utf8) }

    // MARK: Reading

    /// This is a lock as one read of its keys found it.
    struct Found {
        var state = LockState()
        /// The revision of the holder's key, or 0 if there is none.
        var revision: Int64 = 0
        /// The etcd lease of the holder. `waitLeases` has those of the waiters.
        var lease: Int64 = 0
        /// The etcd lease that keeps the holder's key.
        var memory: Int64 = 0
        /// The address from which the holder took the lock, or empty if it is not known.
        var address = ""
        var waitLeases: [String: Int64] = [:]
    }

    func found(_ pairs: [KeyValue]) -> Found {
        var found = Found()
        for pair in pairs {
            if pair.key == holder {
                found.state.record = LockRecord(String(decoding: pair.value, as: UTF8.self))
                found.revision = pair.modRevision
                found.memory = pair.lease
            } else if pair.key == lease {
                found.state.isLeased = true
                found.lease = pair.lease
                found.address = String(decoding: pair.value, as: UTF8.self)
            }
        }
        let prefix = Array(waits.utf8)
        let waiting = pairs.filter { $0.key.starts(with: prefix) }.sorted { $0.createRevision < $1.createRevision }
        for pair in waiting {
            let name = String(decoding: pair.key.dropFirst(prefix.count), as: UTF8.self)
            found.state.waiting.append(name)
            found.waitLeases[name] = pair.lease
        }
        return found
    }

    // MARK: Changing

    /// - Parameters:
    ///   - lease: the etcd lease of the new holder.
    ///   - memory: the etcd lease that keeps the holder's key after that one has expired.
    func take(_ record: LockRecord, _ found: Found, _ wish: LockWish, lease: Int64, memory: Int64) -> Transaction {
        var change = Transaction(
            [.isAbsent(self.lease), isUnchanged(found)],
            then: [write(record, memory), .put(key: self.lease, value: Array(wish.address.utf8), lease: lease)])
        if !wish.address.isEmpty {
            change.success.append(.put(key: key(.taken, wish.address), value: [], lease: memory))
        }
        if found.waitLeases[wish.acquirer] != nil { change.success.append(.delete(.one(wait(wish.acquirer)))) }
        return change
    }

    func join(_ record: LockRecord, _ found: Found, memory: Int64) -> Transaction {
        Transaction(
            [.init(.one(lease), .greater, .version(0)), isUnchanged(found)], then: [write(record, memory)])
    }

    /// The lease had run out, and nobody took the lock since.
    func restore(_ found: Found, lease: Int64) -> Transaction {
        Transaction(
            [.isAbsent(self.lease), isUnchanged(found)], then: [.put(key: self.lease, value: [], lease: lease)])
    }

    func release(_ record: LockRecord, _ found: Found, memory: Int64) -> Transaction {
        var change = Transaction([isUnchanged(found)], then: [write(record, memory)])
        guard record.holders == 0 else { return change }
        change.success.append(.delete(.one(lease)))
        guard !found.address.isEmpty else { return change }
        change.success += [
            .delete(.one(key(.taken, found.address))),
            .put(key: key(.released, found.address), value: [], lease: memory),
        ]
        return change
    }

    private func isUnchanged(_ found: Found) -> Transaction.Compare {
        .init(.one(holder), .equal, .modRevision(found.revision))
    }

    private func write(_ record: LockRecord, _ memory: Int64) -> Transaction.Operation {
        .put(key: holder, value: Array(record.text.utf8), lease: memory)
    }
}
