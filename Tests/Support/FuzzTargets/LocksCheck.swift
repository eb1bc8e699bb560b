// werf's lock API: a request (its path, a line break, its body), and a lease record as a ConfigMap holds it.
import FoundationEssentials
import LockServer
import Locks

func checkLocks(_ bytes: [UInt8]) throws(BrokenProperty) {
    let path = bytes.prefix { $0 != UInt8(ascii: "\n") }
    let body = Array(bytes.dropFirst(path.count + 1))
    switch try? LockCall(path: String(decoding: path, as: UTF8.self)[...], body: body) {
    case .acquire(let lock, let wish): try checkNames([lock.client, lock.name, wish.acquirer])
    case .renew(let lock, _), .release(let lock, _): try checkNames([lock.client, lock.name])
    case .page, .health, .newClient, nil: break
    }
    if let record = try? JSONDecoder().decode(LeaseRecord.self, from: Data(body)) { try checkLease(record) }
}

/// They become parts of etcd keys and of the journal's lines.
private func checkNames(_ names: [String]) throws(BrokenProperty) {
    for name in names {
        let isPlain = name.utf8.allSatisfy { (0x21...0x7E).contains($0) && $0 != UInt8(ascii: "/") }
        try require(isPlain && name.utf8.count <= 256, "\(name.debugDescription) was accepted as a name")
    }
}

/// Whatever another client wrote, a lease that has not expired keeps others out, and only its holder changes it.
private func checkLease(_ record: LeaseRecord) throws(BrokenProperty) {
    let now: Int64 = 1_700_000_000
    for isShared in [false, true] {
        let request = AcquireRequest(lockName: record.lockName, opts: .init(shared: isShared, acquirerId: "a"))
        let (_, handle) = LeaseRecord.acquiring(request, record, uuid: "new", now: now)
        let isExcluded = now <= record.ExpireAtTimestamp && !(isShared && record.IsShared)
        try require(handle == nil || !isExcluded, "a held lock was acquired")
    }
    let other = LockHandle(uuid: record.uuid + "x", lockName: record.lockName)
    try require((try? LeaseRecord.renewing(other, record, now: now)) == nil, "another client renewed the lease")
    do {
        let left = try LeaseRecord.releasing(record.handle, record, now: now)
        let isFree = left.map { $0.ExpireAtTimestamp < now } ?? true
        try require(isFree || record.SharedHoldersCount > 1, "the last holder's release left the lock held")
    } catch { throw BrokenProperty(description: "\(error)") }
}
