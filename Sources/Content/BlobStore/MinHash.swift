// Samples a set so that similar sets can be found (Broder 1997).

import Digests

/// A sample consists of the lowest hashes of a set, so similar sets share most of their samples.
enum MinHash {
    /// Returns the `count` lowest of the spread hashes, in ascending order.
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
