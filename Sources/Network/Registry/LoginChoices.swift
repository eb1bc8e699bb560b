// Remembers which of two logins a registry has accepted, so that later requests begin with it.
import Synchronization

/// `CredentialSource.credential` and `CredentialSource.secondLogin`; with a `TokenDelegate`, the two `TokenRoutes`.
enum Login: Sendable {
    case first, second

    var other: Login { self == .first ? .second : .first }
}

/// By repository and actions: a job's token may push, while only the other login reads the base or deletes.
final class LoginChoices: Sendable {
    private let choices = Mutex<[[String?]: Login]>([:])

    /// Beyond this all are forgotten, which costs one denied request each.
    private static let countMax = 10_000

    func accepted(by endpoint: Endpoint, for scope: Scope) -> Login? {
        choices.withLock { $0[Self.key(endpoint, scope)] }
    }

    func note(_ login: Login, acceptedBy endpoint: Endpoint, for scope: Scope) {
        choices.withLock { choices in
            if choices.count >= Self.countMax { choices.removeAll() }
            choices[Self.key(endpoint, scope)] = login
        }
    }

    private static func key(_ endpoint: Endpoint, _ scope: Scope) -> [String?] {
        [endpoint.name, scope.repository, scope.actions?.rawValue]
    }
}
