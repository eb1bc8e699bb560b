// Puts the services for join tokens and OIDC tokens before the one for peers, as far as the config has them.

package import HTTPMessages
package import Logging
package import MeshPolicy
package import NodeState
package import PeerConnections
import Settings
import SystemPackage
package import Transport

package enum TokenServices {
    package static func add(
        to peers: any HTTPService, _ policy: PolicyKeeper, _ view: MeshView, _ denied: DeniedPeers,
        _ refusals: Refusals,
        _ logger: Logger
    ) throws -> any HTTPService {
        var service = peers
        if let path = policy.settings.tls?.enrollment {
            service = try JoinService(
                before: peers, EnrollmentDirectory(FilePath(path)), policy, view, denied: denied, refusals: refusals,
                logger: logger)
        }
        return try LoginService(before: service, policy, view, denied: denied, refusals: refusals, logger: logger)
            ?? service
    }
}
