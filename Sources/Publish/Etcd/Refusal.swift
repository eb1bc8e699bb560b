// Sorts what etcd says when it does not do what it was asked: was a write done?
import GRPC

package struct Refusal: Error, Hashable {
    let kind: EtcdError.Kind
    let outcome: EtcdError.Outcome
    package let reason: String

    /// Longest piece of etcd's own words that is kept, in characters.
    private static let reasonCharactersMax = 300

    private init(_ kind: EtcdError.Kind, _ outcome: EtcdError.Outcome, _ reason: String) {
        self.kind = kind
        self.outcome = outcome
        self.reason = reason
    }

    static let nonsense = Refusal(.unusable, .unknown, "malformed etcd response")

    /// Of an answer without gRPC's status: a proxy, or no etcd at all. Who knows what it did before.
    init(httpStatus: Int) {
        self.init(.unusable, .unknown, "unexpected HTTP status \(httpStatus) instead of an etcd response")
    }

    /// `code` is gRPC's.
    init(code: Int, _ words: String?) {
        let message = Self.printable(words ?? "it gave no reason")
        reason = message
        switch GRPCStatus.Code(rawValue: code) {
        case .unavailable where message.contains("no leader"):
            // Said before anything is proposed.
            kind = .noLeader
            outcome = .notApplied
        case .unavailable where message.contains("unhealthy cluster"):
            // Members don't change while one of them is not well; looked at before, too.
            kind = .refused(code: code)
            outcome = .notApplied
        case .unavailable where message.contains("timed out"):
            // etcd's own wait for agreement: the proposal may be agreed on later.
            kind = .noLeader
            outcome = .unknown
        case .unknown where message.contains("proposal dropped"):
            // raft's word for "there was no leader to take it".
            kind = .noLeader
            outcome = .notApplied
        case .deadlineExceeded:
            kind = .timedOut
            outcome = .unknown
        case .cancelled, .unknown, .aborted, .internal, .unavailable, .dataLoss:
            // A leader that steps down and a server that stops may have proposed already.
            kind = .lost
            outcome = .unknown
        default:
            kind = .refused(code: code)
            outcome = .notApplied
        }
    }

    static func printable(_ text: String) -> String {
        var kept = ""
        for scalar in text.unicodeScalars.prefix(reasonCharactersMax) {
            kept.unicodeScalars.append(scalar.value < 0x20 || (0x7F...0x9F).contains(scalar.value) ? " " : scalar)
        }
        return kept
    }
}
