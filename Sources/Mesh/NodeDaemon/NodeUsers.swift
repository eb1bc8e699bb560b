// Who the steps of a node's builds are: users of their own, or the host's where the config lets them be.
import CommandSupport
import Executor
import Logging
import Sandbox
package import Settings

package enum NodeUsers {
    /// Where steps see the node's store. Each weft has its own mount there, which goes with it.
    static let place = RuntimeState.directory + "/store"

    /// Nil where steps are the host's users. Throws what the host lacks when a class wants more than that.
    static func make(_ settings: NodeSettings, _ store: String, work: String, _ logger: Logger) throws -> StepUsers? {
        guard try areOwn(settings, tryingIn: work, { logger.warning("\($0)") }) else { return nil }
        return try StepUsers(settings.capacity.userMap, of: store, at: place)
    }

    /// Whether steps of some class have users of their own here; `warn` hears when they only could.
    package static func areOwn(_ settings: NodeSettings, tryingIn folder: String, _ warn: (String) -> Void) throws
        -> Bool
    {
        let classes = settings.classes.filter { $0.users != .host }
        guard !classes.isEmpty, settings.capacity.slots > 0 else { return false }
        do {
            try StepUsers.trial(settings.capacity.userMap, in: folder)
            return true
        } catch {
            if let strict = classes.first(where: { $0.users == .own }) {
                throw UsageError(
                    "class `\(strict.name)` requires user namespaces, which are unavailable on this host: \(error). "
                        + "Set `users: auto` under `classes` to run its stages as the host's root")
            }
            warn("stages run as the host's root, without user namespaces: \(error)")
            return false
        }
    }
}

extension CapacitySettings {
    fileprivate var userMap: UserMap { UserMap(root: UInt32(clamping: users)) }
}
