// The chart's voters agree on one CA.
import Testing

@testable import MeshSetup

@Suite struct `A voter of the chart` {
    private func files(_ text: String) -> AuthorityNode.Files {
        AuthorityNode.fileNames.reduce(into: [:]) { $0[$1] = text }
    }

    private func rule(
        _ own: String, volume: String? = nil, secret: AuthorityNode.Files = [:], empty: Set<String> = ["v-1", "v-2"]
    ) throws -> AuthorityRule {
        AuthorityRule(
            volume: volume.map(files), secret: secret, empty: empty,
            voters: try VoterSet("v-0.x,v-1.x, v-2.x", own: own))
    }

    @Test func `creates a CA only as the first, when all others have none`() throws {
        #expect(try rule("v-0") == .create)
        #expect(try rule("v-0", empty: ["v-1"]) == .wait(["v-2"]))
        #expect(try rule("v-0", secret: ["authority.pem": "one"]) == .wait(["v-1", "v-2"]))
        #expect(try rule("v-1") == .wait(["v-0"]))
        #expect(try rule("v-1", empty: []) == .reportEmpty)
    }

    @Test(arguments: ["v-0", "v-2"])
    func `copies a CA to where it is missing, and replaces none`(own: String) throws {
        #expect(try rule(own, secret: files("one")) == .download)
        #expect(try rule(own, volume: "one") == .upload)
        #expect(try rule(own, volume: "one", secret: ["authority.pem": "one"]) == .upload)
        #expect(try rule(own, volume: "one", secret: files("one")) == .ready)
        #expect(try rule(own, volume: "one", secret: files("two")) == .conflict)
    }

    @Test(arguments: ["", "v-1.x", "v-0.x,v-0.y", "v-0.x,v 1!"])
    func `must be in the list once`(text: String) {
        #expect(throws: (any Error).self) { try VoterSet(text, own: "v-0") }
    }
}
