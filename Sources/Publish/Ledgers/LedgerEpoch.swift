// Guards the ledger's transactions with its epoch and with the repo aliases that this voter knows.
import Etcd

/// The epoch is a random word that changes whenever the ledger is created or restored. A guarded transaction does
/// nothing if the epoch or the aliases differ from the known ones.
struct LedgerEpoch: Sendable {
    let prefix: String
    let known: String
    /// The revision at which the voters agreed on the aliases. A voter with other aliases would look for records under
    /// other keys.
    let namesRevision: Int64

    private var key: [UInt8] { LedgerKeys.epoch(prefix) }

    /// Does `operations` if epoch and names are those known.
    func guarded(_ operations: [Transaction.Operation]) -> Transaction {
        Transaction(
            [
                .value(of: key, is: Array(known.utf8)),
                .init(.one(LedgerKeys.names(prefix)), .equal, .modRevision(namesRevision)),
            ], then: operations, otherwise: [.get(Get(.one(key)))])
    }

    /// Throws when the transaction met another epoch or none, or other names.
    func check(_ answer: TransactionAnswer) throws(LedgerError) {
        guard !answer.succeeded else { return }
        guard case .got(let found) = answer.parts.first, let value = found.pairs.first?.value else {
            throw .notInitialised
        }
        guard value == Array(known.utf8) else { throw .otherEpoch(known: known, found: Self.text(value)) }
        throw .unavailable("repo aliases (`ledger.repos`) have changed, and this voter has not loaded them yet")
    }

    static func text(_ value: [UInt8]) -> String {
        let text = String(decoding: value.prefix(PublicationLimits.wordBytesMax), as: UTF8.self)
        return Publication.isWord(text) ? text : "(invalid)"
    }
}
