// Answers questions about build records with the rights of their caller, or of the viewer that a dashboard asks for.
import BuildRecords
import MeshProtocol
import RPC
import Transport

struct RecordQueries {
    let host: NodeHost

    func answer(_ query: RecordQuery, from peer: PeerIdentity) async throws -> RecordAnswer {
        let surroundings = host.surroundings
        do {
            var client = peer
            if case .forViewer(let token, _) = query, let viewer = surroundings.viewer {
                client = try await viewer(token)
            }
            let caller = RecordCaller(client, isAdministrator: surroundings.mayAdminister(client))
            return try await host.recordStore.answer(query, from: caller)
        } catch let denial as RecordDenial {
            surroundings.refusals.note(.rights, of: peer.name, denial.description)
            throw CallError.refused(peer: host.facts.name, reason: denial.description)
        }
    }
}
