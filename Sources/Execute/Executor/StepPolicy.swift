// What the steps of a build may on this host: which network they get, who they are, and how much of the host they take.
package import Fetching
package import Images
import Registry
package import Sandbox
import Stages

package struct StepPolicy: Sendable {
    package enum Network: Sendable {
        /// The host's: for classes that may.
        case host
        case none
        /// One of their own, behind a NAT.
        case own(NetworkPool)
        /// The same, unless the project or this host has a reason for the host's: for builds of the host's own user.
        case ownOrHost(BuildNetworks)
    }

    package let network: Network
    package private(set) var limits: StepLimits
    /// Nil: a step's root is the host's.
    package let users: StepUsers?
    /// Nil: a step may fill the disk.
    package let room: DiskSpaceGuard?
    /// Timeout of an introspection shell; nil: none, zero: no shells.
    package var shellTime: Duration?
    private var mirrors: ClientMirrors = [:]

    package init(network: Network, limits: StepLimits, users: StepUsers? = nil, room: DiskSpaceGuard? = nil) {
        self.network = network
        self.limits = limits
        self.users = users
        self.room = room
    }

    /// Equal for policies that keep a step from the same parts of its host.
    package var isolation: [Bool] {
        let isOfHost = if case .host = network { true } else { false }
        let isOffline = if case .none = network { true } else { false }
        return [isOfHost, isOffline, users == nil, shellTime == .zero]
    }

    /// The same for one request, with a new meter and the mirrors of its client.
    package func forRequest(mirrors: ClientMirrors) -> StepPolicy {
        var policy = self
        policy.mirrors = mirrors
        policy.limits.meter = MemoryMeter()
        return policy
    }

    /// For whoever runs weft on the host itself.
    package static var owner: StepPolicy { StepPolicy(network: .host, limits: StepLimits()) }
}

extension StepPolicy {
    /// A node contacts its client's mirrors only where the client's steps could.
    package func downloader(_ own: BlobDownloader) -> BlobDownloader {
        let access: MirrorOffer.Access =
            switch network {
            case .none: .none
            case .own, .ownOrHost: .confined
            case .host: .any
            }
        return mirrors.isEmpty ? own : own.using(MirrorOffer(mirrors, access: access))
    }

    /// A node's own hard limits bound its clients: locked memory and real-time priority would affect other steps.
    func limits(of work: RunWork) throws -> StepLimits {
        let isLocal = if case .ownOrHost = network { true } else { false }
        for ulimit in work.ulimits { try ulimit.check(mayRaise: isLocal) }
        var limits = limits
        limits.ulimits = work.ulimits
        return limits
    }
}
