// Detects a ledger whose records will soon fill its quota.
import Etcd
package import MeshProtocol

/// A voter's log and `weft mesh status` show this warning while the ledger still accepts publications.
package enum LowLedgerSpace {
    package static let warning =
        "the ledger uses more than \(MemberUpkeep.usedPercentMax) % of its quota: raise `ledger.quota` in all voters' "
        + "configs, or publishing will soon fail"
}

extension VoterStatus {
    /// It is false for an external etcd, whose quota is not known.
    package var isShort: Bool { quotaBytes > 0 && MemberUpkeep.isShort(used: usedBytes, quota: quotaBytes) }
}
