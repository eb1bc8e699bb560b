// Lists, reads and cancels the targets of a bake as one build.

package import MeshProtocol
import Synchronization
import Tasks

package struct GroupReader: Sendable {
    private let records: RecordReader

    package init(_ records: RecordReader) { self.records = records }

    /// The newest first.
    package func list(_ filter: BuildFilter) async throws -> [BuildGroup] {
        var filter = filter
        filter.isByGroup = true
        let groups = BuildGroup.all(of: try await records.list(filter))
        guard filter.isRunning else { return groups }
        // Nodes have left out the targets that have ended.
        return try await mapBounded(groups, atOnce: RecordReader.callsMax) { group in
            group.builds[0].summary.origin == nil ? group : try await find(group.groupID)
        }
    }

    /// - Parameter name: an ID or its beginning. That of a target gives this target alone.
    package func find(_ name: String) async throws -> BuildGroup {
        try await RecordReader.single(name) { filter in
            try await list(filter).flatMap { group in
                group.groupID.hasPrefix(filter.idPrefix)
                    ? [group] : group.builds.map { BuildGroup(builds: [$0]) }
            }
        }
    }

    /// With the stages of a single build, or the targets of a bake.
    package func details(of group: BuildGroup) async throws -> BuildRow {
        guard group.builds.count == 1 else { return BuildRow(group, listsBuilds: true) }
        return BuildRow(group.builds[0], stages: try await records.stages(of: group.builds[0]))
    }

    /// As `RecordReader.log`. In a bake, `stage` is `TARGET` or `TARGET/STAGE`, and stages are named by their target.
    package func log(
        of group: BuildGroup, stage: String?, follows: Bool, _ take: @escaping @Sendable ([LogEntry]) throws -> Void
    ) async throws -> BuildSummary {
        guard group.builds.count > 1 else {
            return try await records.log(of: group.builds[0], stage: stage, follows: follows, take)
        }
        let parts = stage?.split(separator: "/", maxSplits: 1).map(String.init) ?? []
        guard parts.isEmpty || group.names.contains(parts[0]) else {
            throw RecordError(
                "build \(group.id) has no target \"\(parts[0])\": `weft mesh builds \(group.id)` lists them")
        }
        let output = Mutex(())
        var group = group
        var read = Set<String>()
        // A target may begin its record after the others.
        while true {
            let targets = zip(group.names, group.builds).filter {
                (parts.isEmpty || $0 == parts[0]) && read.insert($1.summary.id).inserted
            }
            if targets.isEmpty { return group.summary }
            _ = try await mapBounded(targets, atOnce: follows ? RecordReader.callsMax : 1) { name, build in
                try await records.log(of: build, stage: parts.dropFirst().first, follows: follows) { entries in
                    let named = entries.map {
                        LogEntry(
                            stage: name + $0.stage.drop { $0 != "/" && $0 != " " }, text: $0.text,
                            milliseconds: $0.milliseconds, isError: $0.isError)
                    }
                    try output.withLock { _ in try take(named) }
                }
            }
            group = try await find(group.groupID)
        }
    }

    /// Returns when all targets have stopped.
    package func cancel(_ group: BuildGroup) async throws -> BuildGroup {
        guard group.builds.count > 1 else { return BuildGroup(builds: [try await records.cancel(group.builds[0])]) }
        let open = group.builds.filter { !$0.summary.outcome.isFinal }
        // A target may end by itself meanwhile.
        let failures = try await mapBounded(open, atOnce: RecordReader.callsMax) { build -> (any Error)? in
            do { _ = try await records.cancel(build) } catch { return error }
            return nil
        }
        let ended = try await find(group.id)
        if ended.summary.outcome == .cancelled || failures.contains(where: { $0 == nil }) { return ended }
        throw failures.compactMap(\.self).first ?? RecordError("build \(group.id) has already \(ended.summary.outcome)")
    }
}
