// Finds, reads and cancels builds. Every node is asked, and the replica that is furthest counts.
package import MeshProtocol
package import NodeState
package import RPC
import Reports
import Tasks

package struct RecordReader: Sendable {
    package struct Build: Sendable {
        package let summary: BuildSummary
        /// The best first.
        package let replicas: [NodePlace]
    }

    private static let pollInterval = Duration.milliseconds(250)
    private static let cancelTimeout = Duration.seconds(30)
    static let callsMax = 32
    /// For a followed build of which no replica answers.
    private static let outageTimeout = Duration.seconds(30)

    private let nodes: [NodePlace]
    private let call: RecordCall
    private let clock: MeshClock
    private let warnings: DistinctWarnings

    package init(
        _ nodes: [NodePlace], call: @escaping RecordCall, clock: MeshClock, warn: @escaping @Sendable (String) -> Void
    ) {
        self.nodes = nodes
        self.call = call
        self.clock = clock
        warnings = DistinctWarnings(warn)
    }

    /// For the members that `desk` knows.
    package init(_ links: any NodeLinks, asking desk: NodeService, warn: @escaping @Sendable (String) -> Void)
        async throws
    {
        let nodes = try await desk.members().rows.compactMap { NodePlace($0) }
        self.init(nodes, call: links.recordCall, clock: links.system.clock, warn: warn)
    }

    /// The newest first.
    package func list(_ filter: BuildFilter) async throws -> [Build] {
        let builds = Self.builds(in: try await ask(nodes, .list(filter)))
        let newest = builds.values.map(\.summary).newest(filter).compactMap { builds[$0.id] }
        guard filter.isRunning else { return newest }
        // A lone running replica may be stale, as nodes leave out the one that has the outcome.
        return try await mapBounded(newest, atOnce: Self.callsMax) {
            $0.replicas.count > 1 ? $0 : try await find($0.summary.id)
        }
        .filter { $0.summary.outcome == .running }
    }

    /// Sums all records of the builds that started at `since` or later, in Unix milliseconds.
    package func usage(since: Int64) async throws -> UsageReport {
        // A node answers with all that it has, or fails: `RecordLimits.count` bounds the answer.
        var filter = BuildFilter(limit: Int.max)
        filter.startedSince = since
        let answers = try await ask(nodes, .list(filter))
        let answered = Set(answers.map { $0.0.name })
        return UsageReport(
            Self.builds(in: answers).values.map(\.summary), since: since, nodeCount: answers.count,
            unavailableNodes: nodes.map(\.name).filter { !answered.contains($0) },
            deletedUntil: answers.map { $0.1.deletedUntil }.max() ?? 0)
    }

    /// By ID.
    private static func builds(in answers: [(NodePlace, RecordAnswer)]) -> [String: Build] {
        let copies = answers.flatMap { node, answer in
            answer.builds.map { (node: node, summary: $0) }
        }
        return Dictionary(grouping: copies, by: \.summary.id).mapValues { copies in
            let sorted = copies.sorted { $0.summary.progress > $1.summary.progress }
            var best = sorted[0].summary
            if best.origin == nil, let origin = copies.compactMap(\.summary.origin).first { best.setOrigin(origin) }
            return Build(summary: best, replicas: sorted.map(\.node))
        }
    }

    /// - Parameter name: an ID, or its beginning.
    package func find(_ name: String) async throws -> Build {
        try await Self.single(name, list)
    }

    static func single<Found>(_ name: String, _ list: (BuildFilter) async throws -> [Found]) async throws -> Found {
        var filter = BuildFilter(limit: 2)
        filter.idPrefix = name.lowercased()
        let found = name.isEmpty ? [] : try await list(filter)
        guard let build = found.first else {
            throw RecordError(
                "no reachable node has a build \"\(name)\" that this client may see: `weft mesh builds` lists them")
        }
        guard found.count == 1 else {
            throw RecordError("the IDs of several builds begin with \(name): give more of it")
        }
        return build
    }

    /// In the order in which they appeared.
    package func stages(of build: Build) async throws -> [StageEntry] {
        var stages = [StageEntry]()
        var positions = [String: Int]()
        let end = try await read(.stages, of: build, follows: false) { (entries: [StageEntry]) in
            for entry in entries {
                let position = positions[entry.name] ?? stages.count
                positions[entry.name] = position
                if position == stages.count { stages.append(entry) } else { stages[position] = entry }
            }
        }
        for index in stages.indices where [.waiting, .running, .publishing].contains(stages[index].state) {
            if stages[index].state == .running {
                stages[index].runMilliseconds = max(0, Int(end.milliseconds) - stages[index].start)
            }
            if end.outcome != .running { stages[index].state = .stopped }
        }
        return stages
    }

    /// Returns the summary as of the last line.
    ///
    /// - Parameter stage: `IMAGE/STAGE`, an image or a stage; nil for all.
    package func log(of build: Build, stage: String?, follows: Bool, _ take: ([LogEntry]) throws -> Void) async throws
        -> BuildSummary
    {
        guard let stage else { return try await read(.log, of: build, follows: follows, take) }
        let pattern = StagePattern(stage)
        func matches(_ name: String) -> Bool {
            pattern.matches(name) || name.hasPrefix(stage + "/") || name.hasPrefix(stage + " [")
        }
        var isFound = false
        let end = try await read(.log, of: build, follows: follows) { (entries: [LogEntry]) in
            let wanted = entries.filter { matches($0.stage) }
            if !wanted.isEmpty { isFound = true }
            try take(wanted)
        }
        guard !isFound, try await !stages(of: build).contains(where: { matches($0.name) }) else { return end }
        throw RecordError("build \(end.id) has no stage \"\(stage)\": `weft mesh builds \(end.id)` lists its stages")
    }

    /// Returns when the build has stopped.
    package func cancel(_ build: Build) async throws -> Build {
        let id = build.summary.id
        let deadline = clock.now() + Self.cancelTimeout
        var build = build
        while true {
            // Each time, as the client may have moved to other replicas.
            _ = try await ask(build.replicas, .cancel(id: id))
            switch build.summary.outcome {
            case .cancelled: return build
            case .succeeded, .failed: throw RecordError("build \(id) has already \(build.summary.outcome)")
            case .lost:
                throw RecordError("the client of build \(id) no longer reports; it is told to stop if it returns")
            case .running: break
            }
            guard clock.now() < deadline else {
                throw RecordError("build \(id) was told to stop, and is still running")
            }
            try await clock.sleep(Self.pollInterval)
            build = try await find(id)
        }
    }

    /// All replicas of a stream have the same bytes, so reading continues on another one where it broke off.
    private func read<Entry: Message>(
        _ stream: RecordStream, of build: Build, follows: Bool, _ take: ([Entry]) throws -> Void
    ) async throws -> BuildSummary {
        let id = build.summary.id
        var replicas = build.replicas
        var frames = EntryFrames<Entry>()
        var offset = 0
        var answeredAt = clock.now()
        var isFresh = false
        while true {
            var (best, failure): (BuildSummary?, (any Error)?)
            // Each in turn until one is complete: any of them may be ahead.
            for node in replicas where best?.outcome.isFinal != true {
                while true {
                    let (summary, bytes): (BuildSummary, [UInt8])
                    do { (summary, bytes) = try await chunk(RecordChunk(stream, at: offset), of: id, from: node) } catch
                    {
                        failure = error
                        replicas.removeAll { $0 == node }
                        break
                    }
                    offset = offset + bytes.count
                    answeredAt = clock.now()
                    try take(frames.add(bytes))
                    guard bytes.count < RecordChunk.bytesMax else { continue }
                    if best.map({ summary.progress > $0.progress }) ?? true { best = summary }
                    break
                }
            }
            if let best, !follows || best.outcome.isFinal || best.outcome == .lost && isFresh { return best }
            if best == nil, isFresh, !follows || clock.now() - answeredAt > Self.outageTimeout {
                throw failure ?? RecordError("no reachable node has build \(id) any more")
            }
            // The client may have moved to other nodes.
            isFresh = best?.outcome != .running
            if isFresh { replicas = (try? await find(id).replicas) ?? replicas }
            try await clock.sleep(Self.pollInterval)
        }
    }

    private func chunk(_ start: RecordChunk, of id: String, from node: NodePlace) async throws -> (
        BuildSummary, [UInt8]
    ) {
        let answer = try await call(node, .read(id: id, from: start))
        guard let summary = answer.builds.first, let chunk = answer.chunks.first else {
            throw RecordError("\(node.name) no longer has build \(id)")
        }
        return (summary, chunk.bytes)
    }

    /// Throws only if all of them fail.
    private func ask(_ nodes: [NodePlace], _ query: RecordQuery) async throws -> [(NodePlace, RecordAnswer)] {
        let results = try await mapBounded(nodes, atOnce: Self.callsMax) { node -> Result<RecordAnswer, any Error> in
            do { return .success(try await call(node, query)) } catch { return .failure(error) }
        }
        let answers = zip(nodes, results).compactMap { node, result in (try? result.get()).map { (node, $0) } }
        for case (let node, .failure(let error)) in zip(nodes, results) {
            if answers.isEmpty { throw error }
            warnings.warn("the records on node \(node.name) are unavailable: \(error)")
        }
        return answers
    }
}

extension BuildSummary {
    /// Orders the replicas of one build.
    fileprivate var progress: (Int, UInt32, Int) {
        (outcome.isFinal ? 1 : 0, milliseconds, isLogTruncated ? 0 : 1)
    }
}
