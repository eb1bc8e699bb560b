// The targets of a bake as one entry, and the rights of its caller.
import MeshProtocol
import RPC
import Testing

@testable import BuildRecords

@Suite struct BuildGroupTests {
    private func target(
        _ number: Int, _ outcome: BuildSummary.Outcome = .running, name: String = "app", tag: String? = nil
    ) -> BuildSummary {
        var (summary, origin) = (build(number, outcome), BuildOrigin())
        origin.caller = "ann"
        origin.command = "bake"
        origin.commandStartedAt = 10
        origin.target = name
        origin.tags = tag.map { [$0] } ?? []
        origin.ref = "\(number % 1000)"
        summary.setOrigin(origin)
        summary.milliseconds = 100
        summary.counts.built = 2
        summary.error = outcome.isFinal ? "\(outcome)" : ""
        return summary
    }

    private func group(_ builds: BuildSummary...) -> BuildGroup {
        BuildGroup.all(of: builds.map { RecordReader.Build(summary: $0, replicas: []) })[0]
    }

    @Test func `a limit counts a bake once, by the start of its command, also after a restart`() throws {
        let fixture = try RecordFixture()
        var set = try fixture.open()
        for summary in [build(5), target(11), build(15), target(20), target(21)] { try set.put(summary) }
        set = try fixture.open()
        func starts(_ limit: Int, isByGroup: Bool) throws -> [Int64] {
            var filter = BuildFilter(limit: limit)
            filter.isByGroup = isByGroup
            return try set.answer(.list(filter), from: caller(), at: 0).builds.map(\.startedAt).sorted()
        }
        #expect(try starts(1, isByGroup: true) == [15])
        #expect(try starts(2, isByGroup: true) == [11, 15, 20, 21])
        #expect(try starts(2, isByGroup: false) == [20, 21])
    }

    @Test func `its caller may cancel a build, but not write its record`() throws {
        let fixture = try RecordFixture()
        var set = try fixture.open()
        try set.put(target(1))
        let cancel = RecordQuery.cancel(id: target(1).id)
        #expect(try set.answer(cancel, from: caller("bob"), at: 0) == RecordAnswer())
        #expect(throws: RecordDenial.self) {
            try set.answer(.append(target(1), [], isPrimary: true), from: caller("ann"), at: 0)
        }
        #expect(try set.answer(cancel, from: caller("ann"), at: 0).builds.map(\.cancelledBy) == ["ann"])
    }

    @Test func `another client cannot add a build to it`() throws {
        var other = BuildSummary(owner: "bob", buildClass: "default", nonce: "1")
        other.setOrigin(try #require(target(1).origin))
        #expect(other.groupID != target(1).groupID && target(2).groupID == target(1).groupID)
    }

    @Test func `the target that failed decides the outcome and the error`() {
        let total = group(target(10, .cancelled), target(50, .failed, name: "web"), target(20, .succeeded)).summary
        #expect(
            (total.outcome, total.error, total.milliseconds, total.counts.built) == (.failed, "web: failed", 140, 6))
        #expect(group(target(1, .failed), target(2)).summary.outcome == .running)
    }

    @Test func `only the last attempt of a target counts`() {
        #expect(group(target(1, .failed), target(1001, .succeeded)).builds.map(\.summary.outcome) == [.succeeded])
    }

    @Test func `equal targets get distinct names`() {
        let names = group(target(1, name: "web", tag: "r/web:1"), target(2, tag: "r:5/app:x"), target(3), target(4))
            .names
        #expect(names == ["web", "app:x", "app-" + target(3).id.prefix(6), "app-" + target(4).id.prefix(6)])
    }
}
