// A ledger that tells the world what a builder had of it: a story can end the builder after each of its steps.
import Digests
import Ledgers
import MeshSimulation

struct ToldLedger: Ledger {
    static let listLine = "read a list of the ledger"

    let ledger: any Ledger
    let builder: String
    let world: SimulatedWorld

    func epoch() async throws -> String? { try await ledger.epoch() }

    func publications(of digest: StageDigest) async throws -> PublicationList {
        defer { world.say("\(builder) \(Self.listLine)") }
        return try await ledger.publications(of: digest)
    }

    func propose(_ publication: Publication, on version: PublicationList.Version) async throws -> Proposed {
        defer { world.say("\(builder) proposed \(publication.id)") }
        return try await ledger.propose(publication, on: version)
    }

    func mark(_ publication: Publication, as state: Publication.State) async throws -> Publication.State {
        defer { world.say("\(builder) marked \(publication.id) as \(state)") }
        return try await ledger.mark(publication, as: state)
    }
}
