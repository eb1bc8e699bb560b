// Two nodes that lack the same file: one is sent it, the other waits.
import Digests
import Testing

@testable import RemoteExecution

@Suite struct `Claims of what is sent` {
    private let digests = ["a", "b", "c"].map { BlobDigest(of: Array($0.utf8)) }

    @Test func `go to the first, and to the next when they are given back`() {
        let claims = SendClaims()
        #expect(claims.claim([digests[0], digests[1]]) == [digests[0], digests[1]])
        #expect(claims.claim(digests) == [digests[2]])
        claims.giveBack([digests[0]])
        #expect(claims.claim(digests) == [digests[0]])
    }

    @Test func `tell who was sent something, the one with the most first`() {
        let claims = SendClaims()
        claims.note([digests[0]], wereSentTo: "n1")
        claims.note([digests[1], digests[2]], wereSentTo: "n2")
        #expect(claims.takers(of: digests) == ["n2", "n1"])
        #expect(claims.takers(of: [digests[0]]) == ["n1"])
        #expect(claims.takers(of: []) == [])
    }

    @Test func `wake those who wait for one of them`() async {
        let claims = SendClaims()
        _ = claims.claim(digests)
        await withTaskGroup(of: Void.self) { group in
            // Each runs up to its first suspension, so both are waiting before the claims are given back.
            for digest in digests[1...2] { group.addImmediateTask { await claims.waitForChange(of: [digest]) } }
            claims.giveBack(digests)
        }
        await claims.waitForChange(of: digests)
    }
}
