// The reason that a client gives when no node works for it.
import NodeState
import Testing

@Suite struct `An outage of a mesh` {
    private let down = (address: PeerAddress(host: "a", port: 7), error: TransientNodeError("timed out") as any Error)
    private let revoked = (
        address: PeerAddress(host: "b", port: 7),
        error: TransientNodeError("403", rejection: .rejected("ann is revoked")) as any Error
    )

    private func outage(_ nodes: (refusal: String?, classes: [String])...) -> MeshOutage? {
        let nodes = nodes.enumerated().map { MeshOutage.Node(name: "n\($0)", refusal: $1.refusal, classes: $1.classes) }
        return MeshOutage(nodes: nodes, failures: [down], buildClass: "ci")
    }

    @Test func `is a rejection when no node answers and one rejects the certificate`() {
        #expect(MeshOutage(nodes: [], failures: [down, revoked], buildClass: "ci") == .rejected("ann is revoked"))
        #expect(outage() == .unreachable(["a:7: timed out"]))
    }

    @Test func `names every node of another version, and both versions`() throws {
        let failures = [("d", "14 0.6.0"), ("c", nil), ("c", nil)].map { name, header in
            let node = IncompatibleHost(.node, name: name, version: MeshVersion(header: header))
            return (
                address: down.address, error: TransientNodeError("403", rejection: .incompatible([node])) as any Error
            )
        }
        let outage = try #require(MeshOutage(nodes: [], failures: [down, revoked] + failures, buildClass: "ci"))
        #expect(outage.isRejection)
        #expect(
            outage.summary + outage.details == """
                weft versions differ
                  this host has \(MeshVersion.current)
                  node c has weft 0.4.0 or older (mesh protocol 12 or older)
                  node d has weft 0.6.0 (mesh protocol 14)
                  install the same version on all hosts of the mesh
                """)
    }

    @Test func `is none while one node accepts work`() {
        #expect(outage(("draining", ["ci"]), (nil, ["ci"])) == nil)
    }

    @Test func `names the class only when no node has it`() {
        #expect(outage(("no", ["b", "a"]), ("draining", ["a"])) == .unknownClass("ci", known: ["a", "b"]))
        let lines = ["n0: no", "n1: draining", "a:7: timed out"]
        #expect(outage(("no", ["a"]), ("draining", ["ci"])) == .noCapacity(lines))
        #expect(outage(("no", ["a"]), ("draining", [])) == .noCapacity(lines))
    }
}
