// A call of a ledger as its caller saw it: what was asked, what was answered, and when.
package import Digests
package import Ledgers

extension Publication.State: Codable {}

package struct LedgerCall: Hashable, Codable, Sendable {
    /// What tells a publication from all others, and how far it is.
    package struct Entry: Hashable, Codable, Sendable {
        package let timestamp: Int64
        package let nonce: String
        package var state: Publication.State

        package init(_ publication: Publication) {
            timestamp = publication.id.timestamp
            nonce = publication.nonce
            state = publication.state
        }
    }

    /// All publications of a digest.
    package typealias List = [Entry]

    package enum Verdict: Hashable, Codable, Sendable {
        case won
        case lost(List)
    }

    package enum What: Hashable, Codable, Sendable {
        case read(List)
        /// On the list that its caller had seen. Nil: nobody said what became of it.
        case propose(Entry, on: List, Verdict?)
        /// Gives the state afterwards; nil: nobody said.
        case mark(nonce: String, as: Publication.State, Publication.State?)
    }

    /// In hexadecimal digits.
    package let digest: String
    package let what: What
    /// Of one clock for all callers, in any unit.
    package let begin: Int64
    /// Nil: it may be carried out at any later time, or never.
    package let end: Int64?

    package init(_ digest: StageDigest, _ what: What, begin: Int64, end: Int64?) {
        self.digest = digest.hex
        self.what = what
        self.begin = begin
        self.end = end
    }
}

extension LedgerCall.What {
    /// What `list` is after the call; nil where a right ledger would have answered otherwise.
    func carriedOut(on list: LedgerCall.List) -> LedgerCall.List? {
        switch self {
        case .read(let seen): return seen == list ? list : nil
        case .propose(let entry, on: let known, let verdict):
            let after = known == list ? list + [entry] : list
            switch verdict {
            case .won: return known == list ? after : nil
            case .lost(let seen): return known != list && seen == list ? list : nil
            case nil: return after
            }
        case .mark(let nonce, as: let next, let answer):
            guard let index = list.firstIndex(where: { $0.nonce == nonce }) else { return answer == nil ? list : nil }
            var after = list
            after[index].state = list[index].state.marked(next)
            return answer == nil || answer == after[index].state ? after : nil
        }
    }
}
