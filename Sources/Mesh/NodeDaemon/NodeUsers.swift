// Who the steps of a node's builds are: users of their own, or the host's where the config lets them be.
import CommandSupport
import Executor
import Linux
import Logging
import Sandbox
package import Settings

package enum NodeUsers {
    /// Where steps see the node's store. Each weft has its own mount there, which goes with it.
    static let place = RuntimeState.directory + "/store"

    /// Without users of its own, a step of a rootless node would have rights to the user's files, and so to the node's key.
    package static func mode(of buildClass: BuildClass) -> BuildClass.Users {
        Rootless.isActive ? .own : buildClass.users
    }

    /// Nil where steps are the host's users. Throws what the host lacks when a class wants more than that.
    static func make(_ settings: NodeSettings, _ store: String, work: String, _ logger: Logger) throws -> StepUsers? {
        guard try areOwn(settings, tryingIn: work, { logger.warning("\($0)") }) else { return nil }
        return try StepUsers(settings.capacity.userMap, of: store, at: place)
    }

    /// Whether steps of some class have users of their own here; `warn` hears when they only could.
    package static func areOwn(_ settings: NodeSettings, tryingIn folder: String, _ warn: (String) -> Void) throws
        -> Bool
    {
        let classes = settings.classes.filter { mode(of: $0) != .host }
        guard !classes.isEmpty, settings.capacity.slots > 0 else { return false }
        do {
            try StepUsers.trial(settings.capacity.userMap, in: folder)
            return true
        } catch {
            guard !Rootless.isActive else {
                throw UsageError("a rootless node needs user namespaces for its steps: \(error)")
            }
            let root = UserNamespace.isActive ? "the root of the node's own user namespace" : "the host's root"
            let error =
                UserNamespace.isActive ? "a node in a user namespace cannot map the IDs of its store" : "\(error)"
            if let strict = classes.first(where: { $0.users == .own }) {
                throw UsageError(
                    "class `\(strict.name)` requires user namespaces, which are unavailable on this host: \(error). "
                        + "Set `users: auto` under `classes` to run its stages as \(root)")
            }
            warn("stages run as \(root), without user namespaces: \(error)")
            return false
        }
    }
}

extension CapacitySettings {
    fileprivate var userMap: UserMap { UserMap(root: UInt32(clamping: users)) }
}
