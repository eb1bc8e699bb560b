// Sums of records by repository, and what they say about their own gaps.
import MeshProtocol
import NodeState
import RPC
import Testing

@testable import BuildRecords

@Suite struct `Summing usage` {
    private func measured(_ number: Int, slotTime: UInt64, by owner: String = "ci") -> BuildSummary {
        var summary = BuildSummary(owner: owner, buildClass: "default", nonce: "\(number)")
        summary.outcome = .succeeded
        summary.project = "app"
        summary.counts.hasUsage = true
        summary.counts.slotMilliseconds = slotTime
        summary.counts.builtBytes = 100
        summary.counts.waitMilliseconds = 7
        summary.counts.built = 1
        summary.counts.stepHits = 3
        return summary
    }

    private func job(of repository: String) -> RecordCaller {
        var peer = PeerIdentity(name: "ci", role: .client, classes: ["default"])
        peer.scope = "scope-of-" + repository
        peer.repository = repository
        return RecordCaller(peer, isAdministrator: false)
    }

    private func summed(_ builds: [BuildSummary], deletedUntil: Int64 = 0, since: Int64 = 0) -> UsageReport {
        UsageReport(builds, since: since, nodeCount: 1, unavailableNodes: [], deletedUntil: deletedUntil)
    }

    @Test func `gives each repository a row, the most slot time first`() {
        var failed = measured(2, slotTime: 30)
        failed.outcome = .failed
        let report = summed([
            job(of: "acme/cart").labelled(measured(0, slotTime: 40)),
            job(of: "acme/shop").labelled(measured(1, slotTime: 20)), job(of: "acme/shop").labelled(failed),
        ])
        #expect(report.repositories.map(\.repository) == ["acme/shop", "acme/cart"])
        let shop = report.repositories[0].usage
        #expect([shop.builds, shop.failedBuilds, shop.cached, shop.built] == [2, 1, 6, 2])
        #expect(shop.slotMilliseconds == 50)
        #expect(shop.waitMilliseconds == 14)
        #expect(shop.builtBytes == 200)
        #expect(shop.hitRate == 0.75)
        #expect(report.total.slotMilliseconds == 90)
        #expect(report.warnings.isEmpty)
    }

    @Test func `keeps what a client claims out of a verified row`() {
        var claimed = measured(1, slotTime: 3, by: "ann")
        claimed.tenant = "acme/shop"
        claimed.isTenantVerified = true
        var named = measured(2, slotTime: 2, by: "ann")
        named.source = "acme/\u{1B}[2Jshop#main"
        var served = measured(3, slotTime: 1, by: "ann")
        var origin = BuildOrigin()
        origin.caller = "bob"
        served.setOrigin(origin)
        let ofAnn: [BuildSummary] = [claimed, named, served].map { caller("ann").labelled($0) }
        let rows = summed([job(of: "acme/shop").labelled(measured(0, slotTime: 4))] + ofAnn).repositories
        #expect(rows.map(\.repository) == ["acme/shop", "acme/shop", "acme/shop", "app"])
        #expect(rows.map(\.client) == ["(login)", "ann for (login)", "ann", "ann for bob"])
        #expect(rows.map(\.verified) == [true, false, false, false])
    }

    @Test func `does not show a record of an older version as zero`() {
        let report = summed([build(1, .succeeded), measured(2, slotTime: 5)])
        let times: [Int64?] = report.repositories.map(\.usage.slotMilliseconds)
        #expect(times == [5, nil])
        #expect(report.total.unmeasuredBuilds == 1)
        #expect(report.warnings == ["Slot time and bytes leave out 1 of 2 builds, which an older version recorded."])
    }

    @Test func `stops at the greatest number`() {
        var huge = measured(0, slotTime: UInt64.max)
        huge.counts.builtBytes = UInt64.max
        huge.counts.waitMilliseconds = UInt64.max
        let total = summed([huge, huge]).total
        #expect(total.slotMilliseconds == Int64.max)
        #expect(total.builtBytes == Int64.max)
        #expect(total.waitMilliseconds == Int64.max)
    }

    @Test func `warns of deleted records only if they may be of the period`() {
        #expect(summed([], deletedUntil: 5_000, since: 5_001).warnings.isEmpty)
        let report = summed([], deletedUntil: 5_000, since: 5_000)
        #expect(report.deletedUntil == "1970-01-01T00:00:05Z")
        #expect(report.warnings.count == 1)
    }

    @Test func `learns of a deletion also after the node's restart`() throws {
        let fixture = try RecordFixture()
        defer { withExtendedLifetime(fixture) {} }
        var set = try fixture.open()
        try set.put(build(0, .succeeded), [1], at: 5_000)
        set.sweep(at: 200_000)
        set = try fixture.open()
        let answer = try set.answer(.list(BuildFilter(limit: 1)), from: caller(), at: 0)
        let decoded = try RecordAnswer(encoded: answer.encoded)
        #expect(decoded.deletedUntil == 5_000)
    }

    @Test func `counts each of more builds than a node holds once, and names a node that fails`() async throws {
        let all: [BuildSummary] = (0..<12_000).map { measured($0, slotTime: 2) }
        let held: [String: [BuildSummary]] = [
            "a": Array(all.prefix(10_000)), "b": Array(all.suffix(10_000)),
        ]
        let call: RecordCall = { node, query in
            guard let builds = held[node.name], case .list(let filter) = query else { throw TransientNodeError("down") }
            return RecordAnswer(builds: Array(builds.prefix(filter.limit)))
        }
        let address = PeerAddress(host: "localhost", port: 1)
        let nodes = ["a", "b", "c"].map { NodePlace(name: $0, address: address) }
        let reader = RecordReader(nodes, call: call, clock: MeshClock(StoppedClock())) { _ in }
        let report = try await reader.usage(since: 0)
        #expect(report.total.builds == 12_000)
        #expect(report.total.slotMilliseconds == 24_000)
        #expect(report.unavailableNodes == ["c"])
        #expect(report.warnings == ["Builds may be missing: the records on c are unavailable."])
    }
}
