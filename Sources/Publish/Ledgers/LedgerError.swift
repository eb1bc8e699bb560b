// Defines the errors of a ledger, with their messages for users.
package import Digests

/// A ledger throws these errors. Only `unavailable` and `full` are transient, and only after `outcomeUnknown` may a
/// proposal have been recorded.
package enum LedgerError: Error, Hashable, CustomStringConvertible {
    /// Nothing was recorded: the ledger is unreachable or has no quorum.
    case unavailable(String)
    /// Whether it was recorded could not be found out in time. The same proposal, with the same nonce, may be made again.
    case outcomeUnknown(StageID, String)
    case notInitialised
    case otherEpoch(known: String, found: String)
    case noSuchPublication(StageID)
    case unreadable(String, String)
    case newer(String, version: Int)
    /// The request is invalid or not permitted, so a retry would not help.
    case refused(String)
    /// Its database has reached the quota.
    case full

    package var description: String {
        switch self {
        case .unavailable(let reason): "the ledger is unavailable: \(reason)"
        case .outcomeUnknown(let id, let reason):
            "cannot tell whether \(id) was published: \(reason). Built stages are cached; retry the build"
        case .notInitialised:
            "the ledger is not initialized, or is being restored: contact a mesh administrator "
                + "(`weft mesh ledger --help`)"
        case .otherEpoch(let known, let found):
            "the ledger's epoch is \(found), not \(known): it was recreated or restored since this node last used it. "
                + "If that was intended, remove the file `epoch` in the ledger directory of this host's store; "
                + "otherwise this is a different ledger"
        case .noSuchPublication(let id): "the ledger has no publication \(id)"
        case .unreadable(let what, let reason): "\(what) in the ledger can't be read: \(reason)"
        case .newer(let what, let version):
            "\(what) in the ledger was written by a newer weft (format \(version)): upgrade weft on this host"
        case .refused(let reason): reason
        case .full: "the ledger's \(Self.fullness)"
        }
    }

    /// The reason of a transient error, or nil for a permanent one.
    var passingReason: String? {
        switch self {
        case .unavailable(let reason): reason
        case .full: "its \(Self.fullness)"
        default: nil
        }
    }

    private static let fullness =
        "database has reached its quota: voters free space automatically within a minute; if they cannot, "
        + "they log that `ledger.quota` in their configs must be raised"
}
