// The tags of one repo that stay, closed under what each of them needs.
import Digests
import Images

struct Retention {
    let repo: RepoInventory
    /// The first reason that was given for each tag.
    private(set) var reasons: [String: KeepReason] = [:]
    private let tagsByDigest: [BlobDigest: [String]]
    /// The custom tags that go with their stage, each with that stage.
    let customTags: [String: String]
    /// From a stage to its custom tags, and back.
    private var aliases: [String: [String]] = [:]
    private let links: StageLinks?
    private let rejected: Set<String>
    private var pending: [String] = []
    private var followed: Set<String> = []
    private var manifests: Set<BlobDigest> = []

    /// - Parameter links: nil for a repo that holds copies, without their relatives.
    init(_ repository: RepositoryName, of inventory: Inventory, links: StageLinks? = nil, rejected: Set<String> = []) {
        let repo = inventory[repository]
        self.repo = repo
        self.links = links
        self.rejected = rejected
        tagsByDigest = Dictionary(grouping: repo.tags.keys.sorted()) { repo.tags[$0]?.digest }
            .reduce(into: [:]) { if let digest = $1.key { $0[digest] = $1.value } }
        customTags = inventory.unmovedCustomTags(of: repository)
        for (tag, stage) in customTags.sorted(by: <) {
            aliases[tag] = [stage]
            aliases[stage, default: []].append(tag)
        }
    }

    func keeps(_ tag: String) -> Bool { reasons[tag] != nil }

    func tags(of digest: BlobDigest) -> [String] { tagsByDigest[digest] ?? [] }

    /// Does nothing for a tag that the repo lacks. What the tag needs is kept by `close`.
    mutating func keep(_ tag: String, _ reason: KeepReason) {
        guard repo.tags[tag] != nil, reasons[tag] == nil else { return }
        reasons[tag] = reason
        pending.append(tag)
    }

    /// The stage of a custom tag has the same reason.
    mutating func keepWithAliases(_ tag: String, _ reason: KeepReason) {
        for alias in repo.tags[tag].map({ tags(of: $0.digest) }) ?? [] { keep(alias, reason) }
    }

    /// No build uses a rejected stage, but its replacement is built from the same relatives.
    mutating func keepUnlessRejected(_ tag: String, _ reason: KeepReason) {
        if rejected.contains(tag) { pending.append(tag) } else { keep(tag, reason) }
    }

    /// Keeps every tag of the manifest, and of its entries if it is an index: registries delete by digest.
    mutating func keep(manifest: BlobDigest, _ reason: KeepReason, name: String) {
        var unvisited = [(manifest, reason)]
        while let (digest, reason) = unvisited.popLast() {
            guard manifests.insert(digest).inserted else { continue }
            for tag in tags(of: digest) { keep(tag, reason) }
            unvisited += repo.indexes[digest, default: []].map { ($0, .platform(of: name)) }
        }
    }

    mutating func close() {
        var next = 0
        while next < pending.count {
            let tag = pending[next]
            next += 1
            if let reason = reasons[tag], let digest = repo.tags[tag]?.digest {
                keep(manifest: digest, .sharedManifest(with: tag), name: tag)
                for alias in aliases[tag] ?? [] { keep(alias, reason) }
            }
            guard followed.insert(tag).inserted else { continue }
            for relative in links?.relatives(of: tag) ?? [] { keepUnlessRejected(relative.tag, relative.reason) }
        }
        pending = []
    }

    /// A build takes the best of the parents that stay, and then only a stage that was built on that one
    /// (Publishing.md#choosing-a-stage). So a stage that stays keeps a variant on each such parent.
    mutating func closeOverVariants() {
        let groups = links?.variantsOnEqualParents() ?? []
        var count = -1
        close()
        while count < reasons.count {
            count = reasons.count
            for group in groups {
                guard let kept = group.first(where: { keeps($0.tag) }) else { continue }
                var parents = Set(group.filter { keeps($0.tag) }.map(\.parent))
                for (tag, parent) in group
                where keeps(parent) && !rejected.contains(tag) && parents.insert(parent).inserted {
                    keep(tag, .variant(of: kept.tag))
                }
            }
            close()
        }
    }
}
