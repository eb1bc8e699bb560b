// A ledger whose records will soon fill its quota: what a voter's log and `weft mesh status` say while it still takes some.
import Etcd
package import MeshProtocol

package enum LowLedgerSpace {
    package static let warning =
        "the ledger uses more than \(MemberUpkeep.usedPercentMax) % of its quota: raise `ledger.quota` in all voters' "
        + "configs, or publishing will soon fail"
}

extension VoterStatus {
    /// False where there is no quota of ours: in an etcd that somebody else runs.
    package var isShort: Bool { quotaBytes > 0 && MemberUpkeep.isShort(used: usedBytes, quota: quotaBytes) }
}
