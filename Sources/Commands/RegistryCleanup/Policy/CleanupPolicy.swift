// Decides, without I/O, which tags of an inventory stay and why (Cleanup.md#what-stays).
import Digests
import Images
import Solver
import Stages

/// As it is initialized it keeps only foreign tags, what they need, and the names of managed images.
package struct CleanupPolicy: Sendable {
    /// Unix milliseconds.
    package var now: Int64
    /// What another project wrote stays. Nil takes every tag for the project's own.
    package var project: String?
    /// Nil: no `meta-` tag protects anything, and all of them go.
    package var git: GitPolicy?
    /// Those of werf.yaml; the repo's managed images count too.
    package var imageNames: [String] = []
    package var inUse = ImagesInUse()
    /// 0 turns the rule off.
    package var keepHours = 0
    package var keepList: Set<String> = []
    package var keepsManagedImages = true
    /// `cleanup.disable`: only `meta-` and `managed-image-` tags may go.
    package var keepsAllImages = false

    /// The stages and indexes of builds that ended during the run.
    package var pinned: Set<String> = []

    package init(now: Int64) { self.now = now }

    /// - Parameter earlier: the plan for an earlier inventory of this run. Nothing goes that it does not delete, and the
    ///   stage of each `meta-` tag that was written since then stays.
    package func plan(_ inventory: Inventory, within earlier: CleanupPlan? = nil) -> CleanupPlan {
        let repos = inventory.repos
        let rejected = inventory.rejectedStages
        let records = keptRecords(inventory, rejected: rejected)
        var primary = Retention(repos.primary, of: inventory, links: StageLinks(inventory.primary), rejected: rejected)
        let byGit = records.map { (stage: $0.key.stage, reference: $0.value) }.sorted { $0 < $1 }
        for (stage, reference) in byGit { primary.keepUnlessRejected(stage, .gitPolicy(reference)) }
        let recent = recentStages(inventory.primary)
        for (tag, reason) in keptBesideGit(inventory, rejected: rejected, recent: recent) { primary.keep(tag, reason) }
        for stage in pinned.sorted() { primary.keep(stage, .concurrentBuild) }
        if let earlier {
            for stage in earlier.stagesRecorded(since: inventory) {
                primary.keepUnlessRejected(stage, .concurrentBuild)
            }
        }
        let usedByOthers = stagesOfOtherProjects(inventory)
        for (stage, reason) in usedByOthers { primary.keepUnlessRejected(stage, reason) }
        keepForeignTags(&primary, repos.primary, earlier)

        var retentions = [repos.primary: primary]
        for repository in repos.all.dropLast() {
            var copies = Retention(repository, of: inventory)
            let isFinal = repository == repos.final
            keepRoots(&copies, repository, recent: isFinal ? recentStages(copies.repo).subtracting(rejected) : [])
            for (stage, reference) in byGit where isFinal && !primary.keeps(stage) {
                copies.keep(stage, .gitPolicy(reference))
            }
            for (stage, reason) in usedByOthers where isFinal && !primary.keeps(stage) { copies.keep(stage, reason) }
            for (tag, manifest) in copies.repo.tags.sorted(by: { $0.key < $1.key }) {
                if !manifest.kind.isStageOrIndex {
                    if !repos.hasServiceTags(repository), manifest.kind != .other { copies.keep(tag, .needed) }
                } else if primary.keeps(tag) {
                    copies.keep(tag, .keptInPrimary)
                } else if !isFinal, primary.repo.tags[tag] == nil || !repos.caches.contains(repository) {
                    copies.keep(tag, .needed)
                }
            }
            keepForeignTags(&copies, repository, earlier)
            retentions[repository] = copies
        }

        // The commit of a recent or pinned stage may not have been pushed yet.
        keepServiceTags(&retentions, inventory) {
            records[$0] != nil || recent.contains($0.stage) || pinned.contains($0.stage)
        }
        for repository in repos.all { retentions[repository]?.close() }
        return CleanupPlan(inventory, retentions, imageNames: imageNames)
    }

    /// - Parameter isNeeded: whether a `meta-` tag stays if its stage does.
    private func keepServiceTags(
        _ retentions: inout [RepositoryName: Retention], _ inventory: Inventory,
        isNeeded: (TagKind.ImageMetadata) -> Bool
    ) {
        let repos = inventory.repos
        guard let primary = retentions[repos.primary] else { return }
        let checksums = importChecksums(primary)
        let digests = Set(primary.reasons.keys.compactMap { StageID(tag: $0)?.digest })
        let final = repos.final.flatMap { retentions[$0] }
        for (repository, tag, manifest) in inventory.serviceTags {
            let stays: Bool
            switch manifest.kind {
            case .imageMetadata(let record):
                stays =
                    git != nil && (primary.keeps(record.stage) || final?.keeps(record.stage) == true)
                    && isNeeded(record)
            case .managedImage: stays = keepsManagedImages
            case .rejectedMarker(let stage):
                stays = repository != repos.primary || primary.keeps(stage) || primary.repo.dangling.contains(stage)
            case .customTagMarker:
                let names = [CleanupLabel.stage, CleanupLabel.customTag].compactMap { manifest.labels[$0] }
                stays = names.contains { primary.keeps($0) || final?.keeps($0) == true }
            case .importMetadata:
                guard let checksum = manifest.labels[CleanupLabel.checksum] else { continue }
                // The checksum is in the digests of importing stages, and another variant of the source may give another.
                let source = manifest.labels[CleanupLabel.sourceStage] ?? ""
                let hasSource = StageID(tag: source).map { digests.contains($0.digest) } ?? true
                stays = primary.keeps(source) || (hasSource && checksums.contains(checksum))
            case .stage, .index, .other: stays = false
            }
            if stays { retentions[repository]?.keep(tag, .needed) }
        }
    }

    /// The stages that another project's service tags name. A build reuses a stage whichever project made it.
    private func stagesOfOtherProjects(_ inventory: Inventory) -> [(stage: String, reason: KeepReason)] {
        inventory.serviceTags.compactMap { _, _, manifest -> (stage: String, reason: KeepReason)? in
            guard let owner = manifest.owner(otherThan: project) else { return nil }
            if case .imageMetadata(let record) = manifest.kind { return (record.stage, .otherProject(owner)) }
            return manifest.labels[CleanupLabel.stage].map { ($0, .otherProject(owner)) }
        }.sorted { ($0.stage, $0.reason.detail) < ($1.stage, $1.reason.detail) }
    }

    /// A record of another project, of an unknown image, or of a stage that is rejected or missing in the primary repo,
    /// takes no place among the last ones.
    private func keptRecords(_ inventory: Inventory, rejected: Set<String>) -> [TagKind.ImageMetadata: String] {
        let images = Set(inventory.managedImages.union(imageNames).map(ServiceTags.metadataID))
        let stages = inventory.primary.tags
        let finalStages = inventory.repos.final.map { inventory[$0].tags } ?? [:]
        var records: Set<TagKind.ImageMetadata> = []
        let own = inventory.serviceTags.filter { $0.manifest.owner(otherThan: project) == nil }
        for case .imageMetadata(let record) in own.map(\.manifest.kind)
        where images.contains(record.imageID) && (stages[record.stage] ?? finalStages[record.stage]) != nil {
            records.insert(record)
        }
        guard let git else { return [:] }
        let lost = records.filter { rejected.contains($0.stage) || stages[$0.stage] == nil }
        let usable = git.kept(of: Array(records.subtracting(lost)), now: now / 1_000)
        guard !lost.isEmpty else { return usable }
        // The stages below a rejected one serve the build that replaces it, and the final repo may have the only good copy.
        let replaced = git.kept(of: Array(records), now: now / 1_000).filter { lost.contains($0.key) }
        return usable.merging(replaced) { first, _ in first }
    }

    /// As in werf, these keep every source that gives the same files for an import. No `meta-` tag may say which is current.
    private func keptBesideGit(_ inventory: Inventory, rejected: Set<String>, recent: Set<String>)
        -> [(key: String, value: KeepReason)]
    {
        let links = StageLinks(inventory.primary, followsChecksums: true)
        var primary = Retention(inventory.repos.primary, of: inventory, links: links, rejected: rejected)
        keepRoots(&primary, inventory.repos.primary, recent: recent)
        for repository in inventory.repos.all.dropLast() {
            // A copy that is in use or in the keep list keeps its stage: a redeployment looks for it there.
            var used = Retention(repository, of: inventory)
            keepUsed(&used, repository)
            for tag in keepList.sorted() { used.keepWithAliases(tag, .keepList) }
            used.close()
            for (tag, reason) in used.reasons.sorted(by: { $0.key < $1.key }) where TagListing.isStageOrIndex(tag) {
                primary.keepUnlessRejected(tag, reason)
            }
        }
        primary.close()
        return primary.reasons.sorted { $0.key < $1.key }
    }

    /// A stage is as old as the later of its config and its tag: `imageSpec` inherits the former. An index is as old as its
    /// newest platform.
    private func recentStages(_ repo: RepoInventory) -> Set<String> {
        guard keepHours > 0 else { return [] }
        let earliest = Double(now) - Double(keepHours) * 3_600_000
        let stages = repo.tags.filter { tag, manifest in
            manifest.kind == .stage && Double(max(manifest.created ?? 0, StageID(tag: tag)?.timestamp ?? 0)) >= earliest
        }
        let digests = Set(stages.values.map(\.digest))
        let indexes = repo.tags.filter {
            $0.value.kind == .index && repo.indexes[$0.value.digest, default: []].contains(where: digests.contains)
        }
        return Set(stages.keys).union(indexes.keys)
    }

    private func keepUsed(_ retention: inout Retention, _ repository: RepositoryName) {
        let uses = inUse[repository]
        for (tag, user) in uses.tags.sorted(by: { $0.key < $1.key }) {
            retention.keepWithAliases(tag, .inUse(by: user))
        }
        for (digest, user) in uses.digests.sorted(by: { "\($0.key)" < "\($1.key)" }) {
            retention.keep(manifest: digest, .inUse(by: user), name: "\(digest)")
        }
    }

    private func keepRoots(_ retention: inout Retention, _ repository: RepositoryName, recent: Set<String>) {
        keepUsed(&retention, repository)
        for tag in recent.sorted() { retention.keepUnlessRejected(tag, .recent(hours: keepHours)) }
        for tag in keepList.sorted() { retention.keepWithAliases(tag, .keepList) }
        guard keepsAllImages else { return }
        for (tag, manifest) in retention.repo.tags {
            switch manifest.kind {
            case .imageMetadata, .managedImage: break
            default: retention.keep(tag, .disabled)
            }
        }
    }

    /// After the other rules, whose reasons say more. Also keeps what `earlier` does not delete.
    private func keepForeignTags(
        _ retention: inout Retention, _ repository: RepositoryName, _ earlier: CleanupPlan?
    ) {
        let repo = retention.repo
        let others = repo.tags.compactMapValues { $0.owner(otherThan: project) }
        for (tag, owner) in others.sorted(by: <) { retention.keep(tag, .otherProject(owner)) }
        retention.close()
        for (tag, manifest) in repo.tags.sorted(by: { $0.key < $1.key }) {
            if let earlier, !earlier.deletes(tag, manifest.digest, of: repository) {
                retention.keep(tag, earlier.kept[repository]?[tag] ?? .concurrentBuild)
            }
            if manifest.kind == .other, retention.customTags[tag] == nil { retention.keep(tag, .needed) }
        }
        retention.closeOverVariants()
    }

    private func importChecksums(_ primary: Retention) -> Set<String> {
        Set(
            primary.reasons.keys.flatMap { tag in
                primary.repo.tags[tag]?.labels.filter { $0.key.hasPrefix(CleanupLabel.importChecksumPrefix) }.map(
                    \.value) ?? []
            })
    }
}
