// How this node's member of etcd is set up: its addresses, its certificates, and who the others are.
import Etcd
import MeshProtocol
package import Settings
import SystemPackage

package struct NodeVoter: Sendable {
    /// The mesh around a voter.
    package struct World: Sendable {
        /// Where a node of that name is called by its peers; nil until this node has met it.
        let peer: @Sendable (String) -> Endpoint?
        /// What others say of the ledger that keep it by now: those of these names, and whoever has a vote.
        let voters: @Sendable ([String]) async throws -> [VoterStatus]
        /// Told when this node gets a vote, and when it loses it.
        let votes: @Sendable (Bool) -> Void
        /// By a list that the CA signed: one host's own file removes no voter.
        let isRevoked: @Sendable (String) -> Bool
        let revokedNames: @Sendable () -> [String]
    }

    let name: String
    /// Those that begin the ledger.
    let named: [String]
    package let own: VoterSettings
    let folder: VoterDirectory
    let crl: VoterCRL
    let world: World
    /// Where the others reach this node's member.
    let url: String

    /// Between two looks at whether all others were met.
    private static let meetingPause = Duration.milliseconds(200)
    /// Members of meshes that were told other names never mix.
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

    /// Waits, where this node is one of those that begin the ledger, until the others were met: etcd asks for their addresses
    /// once. Throws where there is a ledger already that knows nothing of it: with others like it, it would make a second.
    func part() async throws -> VoterPart {
        let part = try folder.part(isNamed: named.contains(name))
        guard part == .begins else { return part }
        guard own.bootstraps else { return .lost }
        while true {
            // In this order: who is met now is asked.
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
        var (state, token) = (MemberConfiguration.InitialState.existing, Self.token)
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
            if !circle.token.isEmpty { (state, token) = (.new, circle.token) }
        }
        try folder.makeData()
        var configuration = MemberConfiguration(
            name: name, dataFolder: folder.data, clientURL: clientURL,
            peerListenURL: Self.url(own.listen.host, own.listen.port),
            members: members.sorted { $0.name < $1.name }, state: state, clusterToken: token)
        let files = MemberConfiguration.TLSFiles(
            certificate: FilePath(own.files.certificate), key: FilePath(own.files.key),
            authorities: FilePath(own.files.authority))
        (configuration.clientTLS, configuration.peerTLS) = (files, files)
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
