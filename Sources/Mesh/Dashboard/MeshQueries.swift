// What the page asks of a mesh, answered with the rights of one viewer.
package import BuildRecords
import MeshAccess
package import MeshProtocol
package import NodeState
package import RPC
import Tasks

package struct MeshQueries: Sendable {
    struct Node: Encodable {
        let status: NodeStatus
        let health: String
        let diskBytes: Int64?
        let freeBytes: Int64?
    }

    struct Period: Encodable {
        /// Unix milliseconds.
        let start: Int64
        var hits = 0
        var misses = 0
        var servedBytes = 0.0
    }

    static let buildsMax = 10_000
    private static let callsMax = 32
    private static let timeout = Duration.seconds(2)

    private let system: MeshSystem
    private let members: @Sendable () async throws -> [MemberRow]
    private let desk: @Sendable (NodePlace) async throws -> NodeService
    private let records: RecordCall

    package init(
        _ system: MeshSystem, members: @escaping @Sendable () async throws -> [MemberRow],
        desk: @escaping @Sendable (NodePlace) async throws -> NodeService, records: @escaping RecordCall
    ) {
        self.system = system
        self.members = members
        self.desk = desk
        self.records = records
    }

    func nodes() async throws -> [Node] {
        try await mapBounded(try await members(), atOnce: Self.callsMax) { member in
            async let pendingUsage = ask(member) { try await $0.usage(UsageQuery()) }
            let card = await ask(member) { try await $0.card() }
            let usage = await pendingUsage
            let status = NodeStatus(member, card)
            return Node(
                status: status, health: card == nil ? status.state : status.summary, diskBytes: usage?.diskBytes,
                freeBytes: usage?.freeBytes)
        }
    }

    /// The newest, and all that are running, however old.
    func builds(limit: Int) async throws -> [BuildRow] {
        let reader = GroupReader(try await reader())
        var filter = BuildFilter(limit: Self.buildsMax)
        filter.isRunning = true
        async let running = { [filter] in try await reader.list(filter) }()
        let newest = try await reader.list(BuildFilter(limit: limit))
        let known = Set(newest.map(\.groupID))
        return (newest + (try await running).filter { !known.contains($0.groupID) }).map { BuildRow($0) }
    }

    /// - Parameter node: nil asks all.
    func build(_ id: String, on node: String? = nil) async throws -> BuildRow {
        BuildRow(try await GroupReader(reader(of: node)).find(id), listsBuilds: true)
    }

    /// Nil if that node has no such build, or the viewer may not see it.
    func read(_ start: RecordChunk, of id: String, from node: String) async throws -> [UInt8]? {
        guard let place = try await members().first(where: { $0.name == node }).flatMap({ NodePlace($0) }) else {
            return nil
        }
        return try await records(place, .read(id: id, from: start)).chunks.first?.bytes
    }

    /// A build counts in the period in which it started.
    func history(_ query: UsageQuery) async throws -> [Period] {
        var periods = (0..<Int64(query.count)).map {
            Period(start: (Int64(query.start) + $0 * Int64(query.minutes)) * 60_000)
        }
        async let usages = mapBounded(try await members(), atOnce: Self.callsMax) { member in
            await ask(member) { try await $0.usage(query) }?.servedBytes ?? []
        }
        var filter = BuildFilter(limit: Self.buildsMax)
        filter.startedSince = Int64(query.start) * 60_000
        for build in try await reader().list(filter).map(\.summary) {
            guard let index = query.period(of: build.startedAt / 60_000) else { continue }
            periods[index].hits += build.counts.hits
            periods[index].misses += Int(build.counts.built)
        }
        for served in try await usages {
            for (index, bytes) in zip(periods.indices, served) { periods[index].servedBytes += Double(bytes) }
        }
        return periods
    }

    /// - Parameter since: Unix milliseconds.
    func usage(since: Int64) async throws -> UsageReport { try await reader().usage(since: since) }

    /// Without warnings: the page shows which nodes do not answer.
    private func reader(of node: String? = nil) async throws -> RecordReader {
        let nodes = try await members().filter { node == nil || $0.name == node }.compactMap { NodePlace($0) }
        return RecordReader(nodes, call: records, clock: system.clock) { _ in }
    }

    private func ask<Value: Sendable>(
        _ member: MemberRow, _ call: @escaping @Sendable (NodeService) async throws -> Value
    )
        async -> Value?
    {
        guard let place = NodePlace(member) else { return nil }
        return try? await Deadline.within(Self.timeout, otherwise: CancellationError()) { try await call(desk(place)) }
    }
}
