// Finds a mesh's voters through any node, and sends each RPC to one voter after another until one answers.
import Ledgers
package import MeshProtocol
package import NodeState
package import PeerConnections
import RPC
import Synchronization
import Tasks

/// This is the RPC client for a mesh's voters. It tries the voter that answered last first, and fails over to the
/// others. A request that is not repeatable is never sent again once a voter may have received it.
package final class LedgerVoters: Sendable {
    /// This is the result of asking nodes for the voters.
    package enum Found: Hashable, Sendable {
        case voters
        /// The mesh has no ledger.
        case none
        /// No node answers. Each line has one node's reason.
        case silence([String])
    }

    private let links: PeerLinks
    private let join: [PeerAddress]
    /// The one that answered last comes first.
    private let order = Mutex<[PeerAddress]>([])

    package init(_ links: PeerLinks, join: [PeerAddress]) {
        self.links = links
        self.join = join
    }

    /// Asks nodes for the voters.
    package func find() async throws -> Found { try await discover().found }

    /// `rejection` is set when no node answers and one rejects this host's certificate or version.
    private func discover() async throws -> (found: Found, rejection: MeshOutage?) {
        let known = order.withLock { $0 }
        let all = join + known.filter { !join.contains($0) }
        let (voters, failures) = try await firstAnswer(of: all) { [links] address in
            let desk = try await links.node(at: address).desk
            guard case .voters(let voters) = try await desk.ledger(LedgerQuery(.voters)) else { throw Self.nonsense }
            return voters
        }
        guard let voters else {
            return (.silence(zip(all, failures).map { "\($0): \($1)" }), MeshOutage.rejection(in: failures))
        }
        let addresses = voters.compactMap { PeerAddress($0.address) }
        order.withLock { order in
            order = order.filter(addresses.contains) + addresses.filter { !order.contains($0) }
        }
        return (voters.isEmpty ? .none : .voters, nil)
    }

    /// Returns the first answer of a voter other than `unavailable`.
    ///
    /// Throws `LedgerError.unavailable` when no voter answered, and `Unsure` when a request that is not repeatable may
    /// have been carried out.
    func ask(_ query: LedgerQuery, isRepeatable: Bool = true) async throws -> LedgerAnswer {
        var reasons: [String] = []
        for address in order.withLock({ $0 }) {
            do {
                let desk = try await links.node(at: address).desk
                let answer = try await Self.ask(desk, query, isRepeatable)
                guard case .failed(let failure) = answer, failure.kind == .unavailable else {
                    prefer(address)
                    return answer
                }
                reasons.append("\(address): \(failure.words.first ?? "no reason given")")
            } catch let error as TransientNodeError {
                reasons.append("\(error)")
            } catch let error as Unheard {
                reasons.append("\(address): \(error.reason)")
            } catch let error as Unsure {
                postpone(address)
                throw error
            }
            postpone(address)
        }
        // Voters may have moved, or not have been met by the node that named them.
        if let outage = try await discover().rejection { throw LedgerError.refused(outage.summary + outage.details) }
        throw LedgerError.unavailable(
            "no voter is reachable\n  "
                + (reasons.isEmpty ? ["no voters are known"] : reasons).joined(separator: "\n  "))
    }

    /// Like `ask`, but throws the failure that a voter answers with.
    func heard(_ query: LedgerQuery, isRepeatable: Bool = true) async throws -> LedgerAnswer {
        let answer = try await ask(query, isRepeatable: isRepeatable)
        if case .failed(let failure) = answer { throw failure.error }
        return answer
    }

    static let nonsense = LedgerError.unavailable("unexpected response from a voter")

    /// Creates the ledger with the epoch of that key if there is none. Returns the current epoch.
    package func initialise(_ key: String) async throws -> String {
        guard case .epoch(let found) = try await heard(LedgerQuery(.initialise, epoch: key)) else {
            throw Self.nonsense
        }
        return found
    }

    /// The voters as a node names them.
    package func list() async throws -> [LedgerVoter] {
        for address in join + order.withLock({ $0 }) {
            guard let desk = try? await links.node(at: address).desk,
                case .voters(let voters)? = try? await desk.ledger(LedgerQuery(.voters))
            else { continue }
            return voters
        }
        throw LedgerError.unavailable("no node is reachable")
    }

    /// Asks a voter to change the membership. Throws `LedgerError`.
    package func administer(_ question: LedgerQuery.Question) async throws -> VoterStatus {
        guard case .status(let status) = try await heard(LedgerQuery(question)) else { throw Self.nonsense }
        return status
    }

    /// The names of all repos that the ledger has records of.
    package func repos() async throws -> [String] {
        guard case .repos(let names) = try await heard(LedgerQuery(.repos)) else { throw Self.nonsense }
        return names
    }

    /// The RPC failed, but the voter may have carried out the request.
    struct Unsure: Error, CustomStringConvertible {
        let reason: String

        var description: String { "\(reason); the outcome is unknown" }
    }

    /// The RPC failed, and it is safe to send the request to another voter.
    private struct Unheard: Error {
        let reason: String
    }

    private static func ask(_ desk: NodeService, _ query: LedgerQuery, _ isRepeatable: Bool) async throws
        -> LedgerAnswer
    {
        do {
            return try await desk.ledger(query)
        } catch is CancellationError {
            throw CancellationError()
        } catch let error as CallError {
            switch error {
            case .busy: throw Unheard(reason: "\(error)")
            case .late, .failed:
                guard isRepeatable else { throw Unsure(reason: "\(error)") }
                throw Unheard(reason: "\(error)")
            case .refused, .unreadable, .unlisted: throw LedgerError.refused("\(error)")
            }
        } catch {
            guard isRepeatable else { throw Unsure(reason: "\(error)") }
            throw Unheard(reason: "\(error)")
        }
    }

    private func prefer(_ address: PeerAddress) {
        order.withLock { order in
            guard order.first != address else { return }
            order = [address] + order.filter { $0 != address }
        }
    }

    private func postpone(_ address: PeerAddress) {
        order.withLock { order in order = order.filter { $0 != address } + [address] }
    }
}
