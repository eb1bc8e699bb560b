// Whom a config's words mean: a node is no client of the same name, and a class is whoever's certificate has it.
import PeerConnections
import RPC
import Settings
import Testing

@Suite struct `A principal of a config` {
    @Test(arguments: [
        ("client:ann", [true, false, false]), ("node:ann", [false, true, false]), ("class:ci", [false, false, true]),
        ("user:ann", [false, false, false]), ("anyone", [false, false, false]),
    ])
    func `names peers by role, name and class`(text: String, expected: [Bool]) throws {
        let peers = [
            PeerIdentity(name: "ann", role: .client, classes: ["default"]),
            PeerIdentity(name: "ann", role: .node, classes: []),
            PeerIdentity(name: "ben", role: .client, classes: ["default", "ci"]),
        ]
        let principal = try #require(Principal(text))
        #expect(peers.map { principal.names($0) } == expected)
    }
}
