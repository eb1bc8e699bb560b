// An inventory and a git history written by hand, and the plan for them.
import Digests
import Images
import Solver
import Stages

@testable import Projects
@testable import RegistryCleanup

struct SampleRepo {
    /// Unix seconds.
    static let now: Int64 = 1_800_000_000

    let primary: RepositoryName
    let final: RepositoryName
    var inventory: Inventory
    var policy = CleanupPolicy(now: now * 1_000)
    var keepPolicies: [KeepPolicy] = []
    private var commits: [GitHistory.Commit] = []
    private var references: [GitHistory.Reference] = []

    init() throws {
        primary = try RepositoryName("r.example.com/shop")
        final = try RepositoryName("r.example.com/final")
        inventory = Inventory(CleanupRepos(primary: primary, final: final))
        policy.imageNames = ["app"]
    }

    static func digest(_ text: String) -> BlobDigest { BlobDigest(of: Array(text.utf8)) }

    /// - Parameter like: the tag whose manifest it shares.
    @discardableResult
    mutating func tag(
        _ tag: String, like: String? = nil, labels: [String: String] = [:], in repo: RepositoryName? = nil
    ) -> String {
        inventory[repo ?? primary].tags[tag] = TaggedManifest(
            tag: tag, digest: Self.digest(like ?? tag), imageID: Self.digest("config " + (like ?? tag)), labels: labels)
        return tag
    }

    @discardableResult
    mutating func stage(_ name: String, parent: String? = nil, hoursAgo: Int64 = 1_000, labels: [String: String] = [:])
        -> String
    {
        var labels = labels
        labels[StageLabel.parentName] = parent
        let id = StageID(digest: StageDigest(of: [name]), timestamp: (Self.now - hoursAgo * 3_600) * 1_000)
        return tag(id.description, labels: labels)
    }

    mutating func index(of stages: [String]) -> String {
        let index = tag(StageID(indexOf: stages).description)
        inventory[primary].indexes[Self.digest(index)] = stages.map(Self.digest)
        return index
    }

    @discardableResult
    mutating func customTag(_ name: String, of stage: String) -> String {
        tag(name, like: stage)
        return tag(ServiceTags.customTag(name), labels: ["tag": name, "stage-id": stage])
    }

    @discardableResult
    mutating func record(_ stage: String, at commit: String, image: String = "app") -> String {
        tag("meta-\(ServiceTags.metadataID(image))_\(commit)_\(stage)")
    }

    mutating func commit(_ id: String, on parents: String..., hoursAgo: Int64 = 0) {
        commits.insert(GitHistory.Commit(id: id, time: Self.now - hoursAgo * 3_600, parents: parents), at: 0)
    }

    /// A commit with a stage of its own.
    @discardableResult
    mutating func build(_ id: String, on parent: String? = nil, hoursAgo: Int64 = 0) -> String {
        if let parent { commit(id, on: parent, hoursAgo: hoursAgo) } else { commit(id, hoursAgo: hoursAgo) }
        let stage = stage(id)
        record(stage, at: id)
        return stage
    }

    mutating func reference(_ name: String, at commit: String, isTag: Bool = false) {
        let time = commits.first { $0.id == commit }?.time ?? 0
        references.append(GitHistory.Reference(name: name, isTag: isTag, commit: commit, time: time))
    }

    mutating func keep(
        _ pattern: String, isTag: Bool = false, references: KeepPolicy.Limit? = nil, images: KeepPolicy.Limit? = nil
    ) {
        keepPolicies.append(
            KeepPolicy(isTag: isTag, pattern: pattern, references: references, images: images, location: .sample))
    }

    func plan(within earlier: CleanupPlan? = nil) throws -> CleanupPlan {
        var policy = policy
        policy.git = GitPolicy(
            history: try GitHistory(references: references, commits: commits),
            rules: try KeepRule.compile(keepPolicies, for: .two)
        )
        return policy.plan(inventory, within: earlier)
    }

    /// The rule of each stage that stays.
    func rules(in repo: RepositoryName? = nil) throws -> [String: String] {
        try plan().kept[repo ?? primary, default: [:]].filter { TagListing.isStageOrIndex($0.key) }.mapValues(\.rule)
    }

    func keptStages() throws -> Set<String> { Set(try rules().keys) }

    func deletedTags() throws -> Set<String> { Set(try plan().batches.joined().flatMap(\.tags)) }

    mutating func apply(_ deletion: Deletion) {
        inventory[deletion.repository].tags = inventory[deletion.repository].tags.filter {
            $0.value.digest != deletion.digest
        }
    }
}

extension ConfigLocation {
    static let sample = ConfigLocation(file: "werf.yaml", line: 7)
}

extension KeepPolicy.Limit {
    static func limit(last: Int? = nil, in period: String? = nil, isOr: Bool = false) -> Self {
        Self(last: last, period: period, isOr: isOr, location: .sample)
    }
}
