// A sample of a set by which similar sets are found (Broder 1997).

import Digests

enum MinHash {
    /// The `count` lowest of the spread hashes, ascending. Similar sets share most of them.
    static func sample(_ count: Int, of hashes: some Sequence<UInt64>) -> [UInt64] {
        var lowest: [UInt64] = []
        for hash in hashes {
            let value = Mixing.spread(hash)
            guard lowest.count < count || value < lowest[count - 1] else { continue }
            lowest = Array((lowest + [value]).sorted().prefix(count))
        }
        return lowest
    }
}
