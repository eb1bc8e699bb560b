// Where a lock is in etcd, and the transactions by which it changes hands.
import Etcd

/// ```
/// weft/l/CLIENT/PROJECT.DIGEST/holder       who has it, or had it last: `UUID 1 alone`
/// weft/l/CLIENT/PROJECT.DIGEST/lease        there while that holder's lease lives: the address that he called from
/// weft/l/CLIENT/PROJECT.DIGEST/wait/NAME    there while that acquirer goes on asking
/// weft/l/@ADDRESS/CLIENT/PROJECT.DIGEST     there until whoever took it from that address gives it back, or is forgotten
/// weft/l/@@ADDRESS/CLIENT/PROJECT.DIGEST    there from then on, as long as it is known that he gave it back
/// ```
/// Only etcd counts the time: leases and waits go with their leases. Whoever changes hands compares the holder's key with the
/// one that he read, so of two that were quick one finds it changed.
struct LockKeys: Sendable {
    private let prefix: String
    private let path: String
    private var top: String { "\(prefix)l/\(path)/" }

    /// Of all locks, and of those of one fleet.
    static func all(_ prefix: String) -> KeyRange { range("\(prefix)l/") }
    static func all(_ prefix: String, of client: String) -> KeyRange { range("\(prefix)l/\(client)/") }
    /// Of those that were taken from an address and not given back.
    static func taken(_ prefix: String, from address: String) -> KeyRange { range(Tally.taken.top(prefix, address)) }
    /// Of those that were given back a short while ago.
    static func released(_ prefix: String, by address: String) -> KeyRange {
        range(Tally.released.top(prefix, address))
    }

    /// What is counted for each address. No client id has these signs.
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

    /// A lock as it was at one moment.
    struct Found {
        var state = LockState()
        /// Of the holder's key; 0: there is none.
        var revision: Int64 = 0
        /// Etcd's, of the holder and of each that waits.
        var lease: Int64 = 0
        /// Under which it is known who the holder is.
        var memory: Int64 = 0
        /// From which the holder took it; empty: that is not known.
        var address = ""
        var waitLeases: [String: Int64] = [:]
    }

    func found(_ pairs: [KeyValue]) -> Found {
        var found = Found()
        for pair in pairs {
            if pair.key == holder {
                found.state.record = LockRecord(String(decoding: pair.value, as: UTF8.self))
                (found.revision, found.memory) = (pair.modRevision, pair.lease)
            } else if pair.key == lease {
                (found.state.isLeased, found.lease) = (true, pair.lease)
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
    ///   - lease: of the new holder.
    ///   - memory: for how long it is known who it was.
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
