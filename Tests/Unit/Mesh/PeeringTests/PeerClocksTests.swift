// Clocks of nodes, as a host sees them that is linked with them.
import Foundation
import HTTPMessages
import HTTPTypes
import PeerConnections
import TestSupport
import Testing

@Suite(.tags(.io)) struct `Clocks of linked nodes` {
    private static var now: Int64 { Int64(Date().timeIntervalSince1970 * 1_000) }

    @Test func `are compared with the host's own, each once`() async throws {
        let nodes = try TestNodes()
        let right = try await nodes.add("right")
        let ahead = try await nodes.add("ahead") { _, answer in
            var answer = answer
            answer.head.headerFields[.date] = HTTPDate.text(Self.now / 1_000 + 600)
            return answer
        }
        let own = try await nodes.add("own")
        try await nodes.running {
            let start = Self.now
            for address in [right.address, right.otherAddress, ahead.address] {
                _ = try await own.links.node(at: address)
            }
            // A reading is uncertain by its round trip and by the whole seconds of a Date header.
            var slack: Int64 { Self.now - start + 2_000 }
            let offsets = own.links.clockOffsets { Self.now }
            #expect(offsets.count == 2)
            #expect(offsets["right"] == 0)
            #expect((-600_000 ... -600_000 + slack).contains(offsets["ahead"] ?? 0))
            // The host's clock is set while the links go on.
            let later = own.links.clockOffsets { Self.now + 900_000 }
            #expect((300_000 - slack...300_000).contains(later["ahead"] ?? 0))
            #expect((900_000 - slack...900_000).contains(later["right"] ?? 0))
        }
    }
}
