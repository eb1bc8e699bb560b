// The ledger of one host is never full: a digest may have more variants than it lists.
import Digests
import Ledgers
import TestSupport
import Testing

@Suite(.tags(.io, .slow)) struct `A ledger in a file` {
    @Test func `drops the earliest records of a digest, except those under way`() async throws {
        let count = Int64(PublicationLimits.publicationsMax + 2)
        let list = try await World.file.run { ledger in
            for time in 1...count {
                let publication = Samples.publication("a", at: time, state: time == 1 ? .won : .tagged)
                #expect(try await ledger.propose(publication, on: .init(time - 1)) == .won)
            }
            return try await ledger.publications(of: Samples.digest("a"))
        }
        #expect(list.publications.map(\.id.timestamp) == [1] + Array(4...count))
    }
}
