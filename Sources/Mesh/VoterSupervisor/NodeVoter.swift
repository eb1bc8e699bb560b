// Builds the configuration of this node's etcd member: its addresses, certificates and peers.
import Etcd
import MeshProtocol
package import Settings
import SystemPackage

/// The voter decides whether and how this node's etcd member starts. It never starts a member that has lost its data,
/// and does not bootstrap a cluster once it hears of an existing one that lacks this node.
package struct NodeVoter: Sendable {
    /// These are the voter's dependencies on the mesh.
    package struct World: Sendable {
        /// Returns the peer address of the named node, or nil until this node has met it.
        let peer: @Sendable (String) -> Endpoint?
        /// Returns the status of the nodes that already run a member, among the named ones and all that vote.
        let voters: @Sendable ([String]) async throws -> [VoterStatus]
        /// Told when this node gets a vote, and when it loses it.
        let votes: @Sendable (Bool) -> Void
        /// Only a list that the CA signed counts: one host's own file removes no voter.
        let isRevoked: @Sendable (String) -> Bool
        let revokedNames: @Sendable () -> [String]
    }

    let name: String
    /// The initial voters of the config.
    let named: [String]
    package let own: VoterSettings
    let folder: VoterDirectory
    let crl: VoterCRL
    let world: World
    /// Where the others reach this node's member.
    let url: String

    /// The interval between checks whether all other initial voters were met.
    private static let meetingPause = Duration.milliseconds(200)
    /// The cluster token of the initial voters. Clusters with other initial members never mix.
    private static let token = "weft-ledger"

    init(_ settings: NodeSettings, _ names: [String], _ own: VoterSettings, _ world: World) {
        name = settings.name
        named = names
        self.own = own
        self.world = world
        folder = VoterDirectory(own)
        crl = VoterCRL(in: FilePath(own.data))
        url = Self.url(settings.peers?.advertise.host ?? own.listen.host, own.listen.port)
    }

    var clientURL: String { Self.url(own.client.host, own.client.port) }

    private static func url(_ host: String, _ port: Int) -> String { "https://\(Endpoint(host: host, port: port))" }

    /// An initial voter waits until it has met the others, since etcd takes their addresses only once. Throws if a
    /// ledger already exists without this node: nodes like it could otherwise form a second one.
    func part() async throws -> VoterPart {
        let part = try folder.part(isNamed: named.contains(name))
        guard part == .begins else { return part }
        guard own.bootstraps else { return .lost }
        while true {
            // The order matters: each node that counts as met is also asked.
            let isMet = named.allSatisfy { $0 == name || world.peer($0) != nil }
            if let statuses = try? await world.voters(named) {
                for status in statuses {
                    guard let own = status.members.first(where: { $0.url == url }) else {
                        throw NotAdmitted(name: name, voters: status.members.map(\.name))
                    }
                    if own.isStarted { return .lost }
                }
                if isMet { return .begins }
            }
            try await Task.sleep(for: Self.meetingPause)
        }
    }

    /// Nil while this node has no member to run.
    func configuration(_ part: VoterPart) throws -> MemberConfiguration? {
        var members = [MemberConfiguration.Peer(name: name, url: url)]
        var state = MemberConfiguration.InitialState.existing
        var token = Self.token
        switch part {
        case .none, .removed, .lost: return nil
        case .goesOn: break
        case .begins:
            state = .new
            members += named.filter { $0 != name }.compactMap { other in
                world.peer(other).map { MemberConfiguration.Peer(name: other, url: Self.url($0.host, own.listen.port)) }
            }
        case .joins(let circle):
            members += circle.members.filter { $0.url != url }.map {
                MemberConfiguration.Peer(name: $0.name, url: $0.url)
            }
            if !circle.token.isEmpty {
                state = .new
                token = circle.token
            }
        }
        try folder.makeData()
        var configuration = MemberConfiguration(
            name: name, dataFolder: folder.data, clientURL: clientURL,
            peerListenURL: Self.url(own.listen.host, own.listen.port),
            members: members.sorted { $0.name < $1.name }, state: state, clusterToken: token)
        let files = MemberConfiguration.TLSFiles(
            certificate: FilePath(own.files.certificate), key: FilePath(own.files.key),
            authorities: FilePath(own.files.authority))
        configuration.clientTLS = files
        configuration.peerTLS = files
        configuration.revocationList = crl.prepare()
        configuration.executable = try EtcdProgram.find()
        configuration.quotaBytes = Int64(own.quota)
        return configuration
    }

    private struct NotAdmitted: Error, CustomStringConvertible {
        let name: String
        let voters: [String]

        var description: String {
            "`ledger.voters` in the config lists \(name), but the ledger already has the voters "
                + "\(voters.joined(separator: ", ")): add it with `weft mesh voter add \(name)`"
        }
    }
}
