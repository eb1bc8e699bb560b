// Lets a restored ledger prove that it is the successor of an older one.
import Digests

/// An epoch is the digest of a random key. Repos and hosts know only the epoch, while the key is in the ledger and its
/// backups. So a ledger that shows the key was restored from that ledger.
package enum EpochKey {
    /// Hexadecimal digits of a key, and of an epoch.
    package static let digits = 32
    /// The most keys that a chain of restored ledgers keeps.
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
