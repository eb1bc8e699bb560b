// Puts the services for join tokens and OIDC tokens before the one for peers, as far as the config has them.

package import HTTPMessages
package import Logging
package import NodeState
package import PeerConnections
package import Settings
import SystemPackage
package import Transport

package enum TokenServices {
    package static func add(
        to peers: any HTTPService, _ settings: NodeSettings, _ view: MeshView, _ denied: DeniedPeers,
        _ refusals: Refusals,
        _ logger: Logger
    ) throws -> any HTTPService {
        var service = peers
        if let path = settings.tls?.enrollment {
            service = try JoinService(
                before: peers, EnrollmentDirectory(FilePath(path)), settings, view, denied: denied, refusals: refusals,
                logger: logger)
        }
        return try LoginService(before: service, settings, view, denied: denied, refusals: refusals, logger: logger)
            ?? service
    }
}
