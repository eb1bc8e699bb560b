// How a restored ledger proves that it is the successor of an older one.
import Digests

/// An epoch is the digest of a word, its key. Repos and hosts know the epoch; the key is in the ledger and in its copies. Who
/// shows it has what that ledger had.
package enum EpochKey {
    /// Hexadecimal digits of a key, and of an epoch.
    package static let digits = 32
    /// Of ledgers that were restored one after the other.
    package static let keysMax = 64

    package static func epoch(of key: String) -> String {
        String(BlobDigest(of: Array("weft-ledger \(key)".utf8)).hex.prefix(digits))
    }

    /// - Parameter keys: those of a ledger and of all before it.
    package static func prove(_ keys: [String], _ epoch: String) -> Bool {
        keys.contains { self.epoch(of: $0) == epoch }
    }

    package static func draw() -> String {
        String((0..<digits).map { _ in "0123456789abcdef".randomElement() ?? "0" })
    }
}
