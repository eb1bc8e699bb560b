// With two links to a peer, a node calls over the one that it dialed.
import MeshProtocol
import MeshSimulation
import RPC
import Testing

@Suite struct `Two nodes that dialed each other` {
    @Test func `call over their own links, whichever is newer`() throws {
        let told = try `Calls between nodes`.tell { pair, clock, diary in
            let newer = SimulatedLink.pair(pair.leftLink.peer, pair.rightLink.peer, clock: clock, seed: 2)
            try await clock.sleep(for: .seconds(1))
            async let _ = pair.right.serve(newer.left)
            async let _ = pair.left.serve(newer.right)
            try await clock.sleep(for: .seconds(1))
            _ = try await NodeService.at("right", from: pair.left).members()
            _ = try await NodeService.at("left", from: pair.right).members()
            try await clock.sleep(for: .seconds(1))
            diary.write("\([pair.leftLink, newer.right].compactMap { pair.left.finishedCalls(on: $0) })")
            diary.write("\([pair.rightLink, newer.left].compactMap { pair.right.finishedCalls(on: $0) })")
            pair.right.leave(newer.left, "done")
        }
        #expect(told.lines == ["[1, 0]", "[0, 1]"])
    }
}
