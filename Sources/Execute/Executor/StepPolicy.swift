// Defines what the steps of a build may do on this host.
package import Fetching
package import Images
package import Registry
package import Sandbox
import Stages

/// `StepPolicy` sets the network, the users and the resource limits of steps. A node takes it from the build's class.
package struct StepPolicy: Sendable {
    /// `Network` says which network a step gets unless it asks for none.
    package enum Network: Sendable {
        /// Steps share the host's network, if their class allows that.
        case host
        case none
        /// Each step has its own network, behind a NAT.
        case own(NetworkPool)
        /// Each step has its own network, unless the project or this host requires the host's. Local builds use this.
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
    /// Nil outside a node.
    package var reach: RegistryReach?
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

    /// Returns a copy for one request, with a new memory meter and the mirrors of its client.
    package func forRequest(mirrors: ClientMirrors) -> StepPolicy {
        var policy = self
        policy.mirrors = mirrors
        policy.limits.meter = MemoryMeter()
        return policy
    }

    /// The policy for the user who runs weft on the host itself.
    package static var owner: StepPolicy { StepPolicy(network: .host, limits: StepLimits()) }
}

extension StepPolicy {
    /// A node contacts the registries and mirrors that its client names only within `reach`.
    package func downloader(_ own: BlobDownloader) -> BlobDownloader {
        reach.map { own.using(MirrorOffer(mirrors, reach: $0)) } ?? own
    }

    /// A node's own hard limits bound its clients: locked memory and real-time priority would affect other steps.
    func limits(of work: RunWork) throws -> StepLimits {
        let isLocal = if case .ownOrHost = network { true } else { false }
        for ulimit in work.ulimits { try ulimit.check(mayRaise: isLocal) }
        var limits = limits
        limits.ulimits = work.ulimits
        return limits
    }

    func network(for work: RunWork) async throws -> RunRequest.Network {
        guard work.network != .none else { return .none }
        switch network {
        case .host: return .host
        case .none: return .none
        case .own(let pool): return try await pool.takeForStep()
        case .ownOrHost: return try await ownNetworks(for: work)?.take() ?? .host
        }
    }

    /// Explains the failure of a local step that had its own network. On a node no flag would help.
    func localProxyHint(for work: RunWork) -> String? {
        guard work.network != .none, case .ownOrHost = network else { return nil }
        return LocalProxy.name(in: work.environment).map {
            "\($0) names the step's own loopback: to reach a proxy of this host, pass --allow network.host"
        }
    }

    /// Returns nil for a step that gets no network from `BuildNetworks`.
    func ownNetworks(for work: RunWork) -> BuildNetworks? {
        guard work.network != .none, case .ownOrHost(let networks) = network, !work.wantsHostNetwork,
            !networks.mustShare(with: work.proxies)
        else { return nil }
        return networks
    }
}

extension NetworkPool {
    /// Throws `HostFault` or `CancellationError`.
    func takeForStep() async throws -> RunRequest.Network {
        do { return .nat(try await take()) } catch  where !(error is CancellationError) { throw HostFault("\(error)") }
    }
}
