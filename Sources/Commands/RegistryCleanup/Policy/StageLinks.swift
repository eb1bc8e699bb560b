// The stages that a stage of the primary repo was built from, by its config.
import Digests
import Stages

struct StageLinks {
    private let repo: RepoInventory
    private let followsChecksums: Bool
    private var tagsByImageID: [String: [String]] = [:]
    private var sourcesByChecksum: [String: [String]] = [:]

    /// - Parameter followsChecksums: every source with an import's checksum is a relative, beside the one it was built from.
    init(_ repo: RepoInventory, followsChecksums: Bool = false) {
        self.repo = repo
        self.followsChecksums = followsChecksums
        for (tag, manifest) in repo.tags {
            if manifest.kind == .stage, let id = manifest.imageID { tagsByImageID["\(id)", default: []].append(tag) }
            if case .importMetadata = manifest.kind, let checksum = manifest.labels[CleanupLabel.checksum],
                let source = manifest.labels[CleanupLabel.sourceStage]
            {
                sourcesByChecksum[checksum, default: []].append(source)
            }
        }
    }

    /// Only stages that the repo has.
    func relatives(of tag: String) -> [(tag: String, reason: KeepReason)] {
        guard let manifest = repo.tags[tag], manifest.kind == .stage else { return [] }
        var found: [(tag: String, reason: KeepReason)] = []
        if let id = manifest.parentImageID {
            found += tagsByImageID["\(id)", default: []].map { ($0, .ancestor(of: tag)) }
        }
        for (name, value) in manifest.labels.sorted(by: { $0.key < $1.key }) {
            if name == StageLabel.parentName {
                found.append((value, .ancestor(of: tag)))
            } else if name == CleanupLabel.parentImageID {
                found += tagsByImageID[value, default: []].map { ($0, .ancestor(of: tag)) }
            } else if name.hasPrefix(StageLabel.dependencyPrefix) {
                found.append((value, .dependencySource(of: tag)))
            } else if name.hasPrefix(CleanupLabel.importSourcePrefix) {
                found.append((value, .importSource(of: tag)))
            } else if name.hasPrefix(CleanupLabel.importChecksumPrefix) {
                // Older releases of werf record only the checksum, which every source with the same files has.
                let source = CleanupLabel.importSourcePrefix + name.dropFirst(CleanupLabel.importChecksumPrefix.count)
                guard followsChecksums || manifest.labels[source] == nil else { continue }
                found += sourcesByChecksum[value, default: []].map { ($0, .importSource(of: tag)) }
            }
        }
        return found.filter { $0.tag != tag && repo.tags[$0.tag]?.kind.isStageOrIndex == true }
    }

    /// Stages that differ only in which of several interchangeable parents they were built on, each list oldest first.
    /// A build without the cache leaves such parents.
    func variantsOnEqualParents() -> [[(tag: String, parent: String)]] {
        struct Identity: Hashable {
            let digest: StageDigest
            let inputs: BlobDigest?
        }
        func identity(_ tag: String) -> Identity? {
            guard let id = StageID(tag: tag), let labels = repo.tags[tag]?.labels else { return nil }
            return Identity(digest: id.digest, inputs: InputRecord(labels: labels, of: id.digest)?.inputs)
        }
        var groups: [[Identity]: [(tag: String, parent: String)]] = [:]
        for (tag, manifest) in repo.tags {
            guard let parent = manifest.labels[StageLabel.parentName], let own = identity(tag),
                let below = identity(parent)
            else { continue }
            groups[[own, below], default: []].append((tag, parent))
        }
        return groups.values.filter { Set($0.map(\.parent)).count > 1 }.map { $0.sorted { $0.tag < $1.tag } }
            .sorted { $0[0].tag < $1[0].tag }
    }
}
