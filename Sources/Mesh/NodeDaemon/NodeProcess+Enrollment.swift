// Runs the extra duties of the node with `tls.enrollment`: it adds voters and forgets workers.
import Enrollment
import Gossip
import MeshProtocol
import NodeState
import PeerConnections
import RPC
import RemoteExecution
import Settings
import SystemPackage

extension NodeProcess {
    private var enrollment: EnrollmentDirectory? { settings.tls?.enrollment.map { EnrollmentDirectory(FilePath($0)) } }

    /// The changes are an administrator's: `administrators` has to list this node, here and on the other voters.
    func runEnrollment() async {
        guard let enrollment else { return }
        let own = PeerIdentity(name: settings.name, role: .node, classes: [])
        let grower = VoterGrower(enrollment, peering.view, logger) { [host = execution.host, peering] name, query in
            if name == own.name { return await host.ledger(query, from: own) }
            guard let address = peering.view.address(of: name) else {
                throw TransientNodeError("\(name) is not a member of the mesh")
            }
            return try await peering.links.node(at: address).desk.ledger(query)
        }
        peering.gossip.member.tell(.join(grower.seeds))
        async let _: Void = WorkerExpiry.run(enrollment, peering.view, logger)
        await grower.run()
    }
}
