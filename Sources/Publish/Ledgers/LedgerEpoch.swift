// What every transaction compares: the ledger's epoch, and that repos have the names that this voter knows.
import Etcd

/// A random word, new whenever the ledger is made or restored.
struct LedgerEpoch: Sendable {
    let prefix: String
    let known: String
    /// When the voters agreed on the names, in the ledger's history: whoever knows others looks for records elsewhere.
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
