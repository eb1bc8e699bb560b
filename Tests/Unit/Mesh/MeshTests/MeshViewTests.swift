// Whom a node asks first: those of its zone, and among them who answers soonest.
import MembershipSimulation
import NodeState
import Testing

@testable import Gossip

@Suite struct `The nearest node` {
    /// As membership knows it; nil: not measured.
    private func row(_ text: String, zone: String = "east", microseconds: UInt32?) throws -> Swim.Row {
        let name = try #require(NodeName(text))
        var card = SimulatedMesh.card(name)
        card.zone = zone
        let record = MemberRecord(name: name, incarnation: 1, card: card, signer: FakeSigner(name))
        return Swim.Row(
            MemberTable.Row(
                record: record, changedAt: Moment(nanoseconds: 0), roundTrip: microseconds ?? 0, state: .alive))
    }

    @Test func `of a zone is the one of the shortest round trip`() throws {
        let view = MeshView(own: "me")
        view.note(try row("me", microseconds: nil))
        view.note(try row("a", microseconds: nil))
        view.note(try row("b", microseconds: 900))
        view.note(try row("c", microseconds: 200))
        view.note(try row("d", zone: "west", microseconds: 10))
        #expect(view.nearest.map(\.name) == ["c", "b", "a", "d"])
        #expect(view.nearest.filter(\.isFar).map(\.name) == ["d"])
        // As holders are put in order.
        let names = try ["a", "b", "c", "d"].map { try #require(NodeName($0)) }
        #expect(names.sorted { view.distance(to: $0) < view.distance(to: $1) }.map(\.text) == ["c", "b", "a", "d"])
        // New round trips come with a new look.
        view.refresh(try [row("me", microseconds: nil), row("b", microseconds: 100), row("c", microseconds: 200)])
        #expect(view.nearest.map(\.name) == ["b", "c"])
    }

    @Test func `ranks an unmeasured node between near and distant ones until it is dialed`() throws {
        let view = MeshView(own: "me")
        let rows = try [row("far", microseconds: 50_000), row("lan", microseconds: 500), row("new", microseconds: nil)]
        view.refresh(rows)
        #expect(view.nearest.map(\.name) == ["lan", "new", "far"])
        view.note(roundTrip: .microseconds(100), to: "new")
        view.refresh(rows)
        #expect(view.nearest.map(\.name) == ["new", "lan", "far"])
        // The round trip is forgotten with the member.
        view.refresh([])
        view.refresh(rows)
        #expect(view.nearest.map(\.name) == ["lan", "new", "far"])
    }

    @Test func `is measured by probes for neighbors and by dials for others`() throws {
        let (view, own) = (MeshView(own: "me"), try #require(NodeName("me")))
        var names: [NodeName] = []
        for number in 0..<30 {
            let peer = try row("n\(number)", microseconds: 200)
            view.note(peer)
            view.note(roundTrip: .microseconds(900), to: peer.name.text)
            names.append(peer.name)
            let chosen = Neighbors(of: own, among: names.map(\.stableHash))
            let expected = names.filter { chosen.contains($0.stableHash) }.sorted()
            #expect(view.neighbors.map(\.host) == expected.map(\.text))
            for name in names { #expect(view.distance(to: name) == (expected.contains(name) ? 200 : 900)) }
        }
    }
}
