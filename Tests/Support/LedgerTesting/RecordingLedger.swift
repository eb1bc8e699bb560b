// Writes down what one caller asks a ledger, and what it is told.
package import Digests
package import Ledgers
import Synchronization

package final class RecordingLedger: Ledger {
    private struct Seen: Hashable {
        let digest: StageDigest
        let version: PublicationList.Version
    }

    private let ledger: any Ledger
    /// Of the clock that all callers share.
    private let now: @Sendable () -> Int64
    private let note: @Sendable (LedgerCall) -> Void
    /// The lists on which the caller may propose.
    private let lists = Mutex<[Seen: LedgerCall.List]>([:])

    package init(
        _ ledger: any Ledger, now: @escaping @Sendable () -> Int64, note: @escaping @Sendable (LedgerCall) -> Void
    ) {
        self.ledger = ledger
        self.now = now
        self.note = note
    }

    package func epoch() async throws -> String? { try await ledger.epoch() }

    package func publications(of digest: StageDigest) async throws -> PublicationList {
        let begin = now()
        let list = try await ledger.publications(of: digest)
        let entries = remember(list, digest)
        note(LedgerCall(digest, .read(entries), begin: begin, end: now()))
        return list
    }

    private func remember(_ list: PublicationList, _ digest: StageDigest) -> LedgerCall.List {
        let entries = list.publications.map { LedgerCall.Entry($0) }
        lists.withLock { $0[Seen(digest: digest, version: list.version)] = entries }
        return entries
    }

    package func propose(_ publication: Publication, on version: PublicationList.Version) async throws -> Proposed {
        let digest = publication.id.digest
        guard let known = lists.withLock({ $0[Seen(digest: digest, version: version)] }) else {
            throw LedgerError.refused("a proposal on a list that its caller never saw")
        }
        let begin = now()
        func note(_ verdict: LedgerCall.Verdict?) {
            let what = LedgerCall.What.propose(.init(publication), on: known, verdict)
            self.note(LedgerCall(digest, what, begin: begin, end: verdict == nil ? nil : now()))
        }
        do {
            let proposed = try await ledger.propose(publication, on: version)
            switch proposed {
            case .won: note(.won)
            case .lost(let list): note(.lost(remember(list, digest)))
            case .parentChanged: break
            }
            return proposed
        } catch {
            // `unavailable` says that nothing was recorded: a history that has it all the same shows the lie.
            if case LedgerError.unavailable = error {} else { note(nil) }
            throw error
        }
    }

    @discardableResult
    package func mark(_ publication: Publication, as state: Publication.State) async throws -> Publication.State {
        let begin = now()
        func note(_ answer: Publication.State?) {
            let what = LedgerCall.What.mark(nonce: publication.nonce, as: state, answer)
            self.note(LedgerCall(publication.id.digest, what, begin: begin, end: answer == nil ? nil : now()))
        }
        do {
            let marked = try await ledger.mark(publication, as: state)
            note(marked)
            return marked
        } catch {
            note(nil)
            throw error
        }
    }
}
