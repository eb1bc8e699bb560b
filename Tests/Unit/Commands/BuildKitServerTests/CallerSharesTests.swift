// How a server divides its limits, groups and names builds, and chooses what `prune` removes.
import BlobStore
import CommandSupport
import Testing

@testable import BuildKitServer

@Suite struct CallerSharesTests {
    @Test func `each caller leaves half of what it found`() {
        var limit = FairLimit(16)
        let counts = ["a", "b", "c", "d", "e", "f"].map { caller in (0..<20).count { _ in limit.take(for: caller) } }
        #expect(counts == [8, 4, 2, 1, 1, 0])
        limit.release(for: "a")
        let taken = [limit.take(for: "a"), limit.take(for: "f")]
        #expect(taken == [false, true] && limit.callerCount == 6)
    }

    @Test func `a command lasts until its connection pauses`() {
        var table = CommandTable()
        func begin(_ connection: Int, at now: Int64) -> Int64 {
            table.begin(on: connection, else: CommandTable.Command(nonce: "\(now)", startedAt: now)).startedAt
        }
        #expect([begin(1, at: 1), begin(2, at: 2), begin(1, at: 60_000)] == [1, 2, 1])
        for connection in [1, 1, 2] { table.end(on: connection, at: 70_000) }
        #expect([begin(1, at: 71_000), begin(2, at: 80_000)] == [1, 80_000])
    }

    @Test(arguments: [
        (["filename": "Dockerfile", "vcs:localdir:dockerfile": "."], "image"),
        (["filename": "Dockerfile", "vcs:localdir:dockerfile": "services/api"], "api"),
        (["filename": "web.Dockerfile", "target": "test"], "web-test"), (["filename": "ci/Dockerfile.lint"], "lint"),
    ])
    func `a target without a tag is named by its Dockerfile`(options: [String: String], name: String) {
        #expect(BuildLabel.target(of: options) == name)
    }

    /// Of five records of 10 bytes, last used at the seconds 0 to 4. The oldest is in use, and the newest is a clone.
    private func pruned(_ change: (inout PruneRequest) -> Void) throws -> String {
        let records = (0..<Int64(5)).reversed().map {
            UsageRecord(
                StoredItem(ItemName($0 == 4 ? .clone : .context, "\($0)"), byteCount: 10, lastUse: $0), parts: [],
                description: "item \($0)", isInUse: $0 == 0)
        }
        var request = PruneRequest()
        change(&request)
        return try request.victims(in: records, freeBytes: 100, now: 10).map(\.item.name.text).joined()
    }

    @Test func `prune takes the oldest until its sizes are met`() throws {
        #expect(try pruned { $0.filter.alternatives = [""] } == "1234")
        #expect(try pruned { $0.usedMax = 30 } == "12")
        #expect(try pruned { $0.freeMin = 105 } == "1")
        #expect(try pruned { $0.freeMin = 100 } == "")
        #expect(
            try pruned {
                $0.freeMin = .max
                $0.reserved = 20
            } == "123")
    }

    @Test func `prune takes only what its filters match`() throws {
        #expect(try pruned { $0.filter.age = 8_000_000_000 } == "12")
        #expect(try pruned { $0.filter.alternatives = ["type!=source.local", "private,description~=m 2"] } == "24")
        #expect(try pruned { $0.filter.alternatives = ["label==x"] } == "")
        #expect(throws: UsageError.self) { try pruned { $0.filter.alternatives = ["size>1"] } }
    }
}
