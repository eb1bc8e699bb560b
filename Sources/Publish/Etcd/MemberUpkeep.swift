// What keeps a member's database within its quota: etcd counts the file's size, and forgotten history leaves holes in it.

package enum MemberUpkeep {
    package enum Step: Hashable, Sendable {
        /// Forget the history: only what is now counts.
        case compact
        /// Give back what is not in use. The member answers nobody meanwhile.
        case defragment
    }

    /// - Parameters:
    ///   - size: bytes of the database's file; `used` of it.
    ///   - isFull: it has the alarm `NOSPACE`, and takes no writes.
    package static func steps(size: Int64, used: Int64, quota: Int64, isFull: Bool) -> [Step] {
        if isFull { return [.compact, .defragment] }
        return size > quota / 2 && used < size / 2 ? [.defragment] : []
    }

    /// Of the quota that may be in use. With more it is time to raise it: what is in use no step gives back.
    package static let usedPercentMax: Int64 = 80

    package static func isShort(used: Int64, quota: Int64) -> Bool { used > quota / 100 * usedPercentMax }

    /// Afterwards: with a file that is larger the alarm would be back at once.
    package static func mayWrite(size: Int64, quota: Int64) -> Bool { size < quota / 10 * 9 }
}
