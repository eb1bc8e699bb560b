// Build records as JSON. Other clients wrote them, so every text loses its control characters.
import CommandSupport
import MeshProtocol
import NodeState
import Reports
import Stages

private func clean(_ text: String) -> String { HarmlessText.title(text) }
private func cleanOrNil(_ text: String) -> String? { text.isEmpty ? nil : clean(text) }
/// A build with a node's certificate has a dot before the node's name.
func identity(_ name: String) -> String { clean(name.hasPrefix(".") ? "node:" + name.dropFirst() : name) }

package struct BuildRow: Encodable {
    package private(set) var id: String
    package let owner: String
    package let `class`: String
    package let project: String
    package let commit: String
    package let repo: String
    package let started: String
    package let milliseconds: Int
    package let outcome: String
    package let error: String?
    package let cancelledBy: String?
    package let built: Int
    package let cached: Int
    package let failed: Int
    package let activeStages: Int
    package let queuedStages: Int
    package let logTruncated: Bool
    package let replicas: [String]
    /// The one that is furthest.
    package let bestReplica: String?
    package let stages: [StageRow]?
    /// Of a CI job that has logged in.
    package let job: String?
    package let branch: String?
    /// The path that the job's issuer gives its repository, and whether its ref is protected.
    package let scope: String?
    package let protected: Bool?
    package private(set) var images: [String]?
    package private(set) var repository: String?
    /// Only builds of a server have the following.
    package let caller: String?
    package let group: String?
    package private(set) var targets: [String]?
    package private(set) var tags: [String]?
    /// The targets of a bake.
    package private(set) var builds: [BuildRow]?
    /// In `builds`: since the start of the bake, and the linked targets.
    private var startMilliseconds: Int?
    private var needs: [String]?

    package init(_ build: RecordReader.Build, stages: [StageEntry]? = nil) {
        let summary = build.summary
        id = summary.id
        owner = identity(summary.owner)
        self.class = clean(summary.buildClass)
        project = clean(summary.project)
        commit = clean(summary.commit)
        repo = clean(summary.repo)
        started = Clock.text(summary.startedAt / 1_000)
        milliseconds = Int(summary.milliseconds)
        outcome = "\(summary.outcome)"
        error = cleanOrNil(summary.error)
        cancelledBy = cleanOrNil(identity(summary.cancelledBy))
        built = Int(summary.counts.built)
        cached = summary.counts.hits
        failed = Int(summary.counts.failed)
        logTruncated = summary.isLogTruncated
        replicas = build.replicas.map { clean($0.name) }.sorted()
        let isRunning = summary.outcome == .running
        (activeStages, queuedStages) = isRunning ? (Int(summary.activeStages), Int(summary.queuedStages)) : (0, 0)
        bestReplica = build.replicas.first?.name
        self.stages = stages?.map(StageRow.init)
        job = cleanOrNil(summary.job)
        branch = cleanOrNil(summary.branch)
        let origin = summary.origin
        caller = cleanOrNil(identity(origin?.caller ?? ""))
        group = origin == nil ? nil : summary.groupID
        targets = origin.map { [clean($0.target)] }
        tags = origin?.tags.map(clean)
        repository = cleanOrNil(origin?.source ?? summary.source)
        images = summary.images.isEmpty ? nil : summary.images.map(clean)
        scope = cleanOrNil(summary.tenant)
        protected =
            summary.scope.isEmpty
            ? nil : CachePartition(buildClass: summary.buildClass, scope: summary.scope).isProtected
    }

    package init(_ group: BuildGroup, listsBuilds: Bool = false) {
        let first = group.builds[0]
        self.init(RecordReader.Build(summary: group.summary, replicas: group.builds.count == 1 ? first.replicas : []))
        guard group.builds.count > 1 else { return }
        let names = group.names.map(clean)
        let origins = group.builds.compactMap(\.summary.origin)
        id = group.id
        targets = names.sorted()
        tags = origins.flatMap(\.tags).map(clean).sorted()
        images = Set(group.builds.flatMap(\.summary.images)).map(clean).sorted()
        repository = origins.compactMap { cleanOrNil($0.source) }.first
        guard listsBuilds else { return }
        let byRef = Dictionary(zip(origins.map(\.ref), names)) { $1 }
        builds = zip(names, group.builds).sorted { $0.0 < $1.0 }.map { name, build in
            var row = BuildRow(build)
            row.targets = [name]
            row.needs = build.summary.origin?.links.compactMap { byRef[$0] }
            row.startMilliseconds = Int(build.summary.startedAt - first.summary.startedAt)
            return row
        }
    }
}

package struct StageRow: Encodable {
    package let name: String
    package let instruction: String
    package let place: String
    package let digest: String?
    package let state: String
    package let node: String?
    package let attempts: Int
    package let startMilliseconds: Int
    package let waitMilliseconds: Int
    package let runMilliseconds: Int
    package let publishMilliseconds: Int
    package let bytes: Int
    package let cacheHit: String?
    package let missReason: String?
    package let error: String?

    package init(_ entry: StageEntry) {
        name = clean(entry.name)
        instruction = clean(entry.instruction)
        place = clean(entry.place)
        digest = cleanOrNil(entry.digest)
        state = "\(entry.state)"
        node = cleanOrNil(entry.node)
        attempts = entry.attempts
        startMilliseconds = entry.start
        bytes = entry.bytes
        waitMilliseconds = entry.waitMilliseconds
        runMilliseconds = entry.runMilliseconds
        publishMilliseconds = entry.publishMilliseconds
        cacheHit = cleanOrNil(entry.hit)
        missReason = cleanOrNil(entry.missReason)
        error = cleanOrNil(entry.error)
    }
}
