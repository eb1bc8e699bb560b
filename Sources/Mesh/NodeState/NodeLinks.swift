// Defines how a process reaches nodes, over sockets or in a simulation.
package import MeshProtocol
package import RPC
import Solver
import Stages

/// `NodePlace` is the name of a node and the address at which it is dialled.
package struct NodePlace: Hashable, Sendable {
    package let name: String
    package let address: PeerAddress
    /// In another zone.
    package let isFar: Bool

    package init(name: String, address: PeerAddress, isFar: Bool = false) {
        self.name = name
        self.address = address
        self.isFar = isFar
    }

    /// Nil for a member that is dead or has left.
    package init?(_ member: MemberRow) {
        guard member.state == .alive || member.state == .suspect, let address = PeerAddress(member.peerAddress) else {
            return nil
        }
        self.init(name: member.name, address: address)
    }
}

/// `EndedLink` names the node of a link that has ended, and the reason.
package struct EndedLink: Sendable {
    package let name: String
    package let reason: String

    package init(name: String, reason: String) {
        self.name = name
        self.reason = reason
    }
}

/// `NodeLinks` gives the RPC interface of the node at an address, and dials it if there is no link.
package protocol NodeLinks: Sendable {
    var system: MeshSystem { get }
    /// The node behind `address`, with a link to it that is made when there is none. Throws `TransientNodeError`.
    func node(at address: PeerAddress) async throws -> (name: String, desk: NodeService)
    /// The node's own address, where `address` is that of a load balancer or another alias. Throws `TransientNodeError`.
    func resolve(_ address: PeerAddress) async throws -> PeerAddress
    /// From now on `listener` hears of links that ended, and nobody else does; it returns at once.
    func hear(_ listener: @escaping @Sendable (EndedLink) -> Void)
}

extension NodeLinks {
    package func resolve(_ address: PeerAddress) async throws -> PeerAddress { address }

    /// The desk of the node `name`, as far as `view` knows it. Throws `TransientNodeError`.
    package func desk(of name: String, in view: MeshView) async throws -> NodeService {
        // Who is dead is not called: its silence would take its time.
        guard view.isPresent(name), let address = view.address(of: name) else {
            throw TransientNodeError("node \(name) not found")
        }
        return try await node(at: address).desk
    }
}

/// `TransientNodeError` says that a node could not be reached or broke off. A retry or another node may succeed.
package struct TransientNodeError: RetryableFailure, UnreachedNode, CustomStringConvertible {
    package let description: String
    package let isAbsent: Bool
    /// It is set when the node rejects this host's certificate or version; retrying does not help.
    package let rejection: MeshOutage?

    package init(_ description: String, isAbsent: Bool = false, rejection: MeshOutage? = nil) {
        self.rejection = rejection
        self.description = description
        self.isAbsent = isAbsent
    }
}
