// Signs that a cleanup was given the wrong repo, or cannot see all of it (Cleanup.md#when-a-run-stops).
import Images
import Stages

extension CleanupPolicy {
    /// Throws where the policy would delete every image for want of a reason to keep one.
    ///
    /// - Parameter markerTag: the project's meta repo marker.
    func check(_ inventory: Inventory, project: String, markerTag: String) throws(CleanupError) {
        let repos = inventory.repos
        func hasStages(_ repository: RepositoryName) -> Bool {
            inventory[repository].tags.values.contains(where: \.kind.isStageOrIndex)
        }
        if let final = repos.final, inventory.primary.tags.isEmpty, hasStages(final) {
            throw CleanupError(
                "\(repos.primary) is empty or missing, so \(final) would keep no image: check --repo and the access "
                    + "to it, or delete the final images with `weft purge`")
        }
        if git != nil, let meta = repos.service, inventory.primary.tags[markerTag] != nil,
            inventory[meta].tags.isEmpty, hasStages(repos.primary)
        {
            throw CleanupError(
                "the meta repo \(meta) is empty or missing, so the git history would keep no image: check the access "
                    + "to it, or build the images to keep with --meta-repo")
        }
        for repository in [repos.primary, repos.final].compactMap(\.self) {
            guard let owner = otherOwner(of: repository, in: inventory, than: project) else { continue }
            throw CleanupError(
                "\(repository) has stages of the project \(PrintableText.quoted(owner)) and none of "
                    + "\(PrintableText.quoted(project)): check the repo's name and the working directory, or pass "
                    + "--project-name if the project was renamed")
        }
    }

    /// Throws if a rule keeps an image whose manifest is missing: what it needs might be deleted.
    func checkDangling(_ plan: CleanupPlan) throws(CleanupError) {
        let repos = plan.inventory.repos
        let rejected = plan.inventory.rejectedStages
        for repository in repos.all where !keepsAllImages {
            for tag in plan.inventory[repository].dangling.subtracting(rejected).sorted() {
                guard let reason = plan.kept[repository]?[tag], reason != .needed,
                    [.index, .other].contains(TagKind(tag)) || (TagKind(tag) == .stage && repository == repos.primary)
                else { continue }
                throw CleanupError(
                    unreadable: tag, of: repository, "it stays (\(reason.rule)), but it is listed and has no manifest.")
            }
        }
    }

    /// What may be a mistake, and does not stop the run.
    func warnings(_ inventory: Inventory) -> [String] {
        func listed(_ tags: Set<String>) -> String {
            let shown = tags.sorted().prefix(Self.tagsPerWarningMax)
            return shown.joined(separator: ", ")
                + (tags.count > shown.count ? " and \(tags.count - shown.count) more" : "")
        }
        let repos = inventory.repos.all
        let unmatched = keepList.filter { tag in repos.allSatisfy { inventory[$0].tags[tag] == nil } }
        return (unmatched.isEmpty ? [] : ["these entries of the keep list match no tag: \(listed(unmatched))"])
            + repos.filter { !inventory[$0].dangling.isEmpty }.map {
                "\($0) lists tags that have no manifest to delete: \(listed(inventory[$0].dangling))"
            }
    }

    private static let tagsPerWarningMax = 20

    /// Stages keep their label when a project is renamed or copies them from another, so a commit of this history counts too.
    private func otherOwner(of repository: RepositoryName, in inventory: Inventory, than project: String) -> String? {
        let tags = inventory[repository].tags
        let owners = Set(tags.values.filter { $0.kind == .stage }.compactMap { $0.labels[StageLabel.projectName] })
        guard !owners.contains(project) else { return nil }
        for case .imageMetadata(let record) in inventory.serviceTags.map(\.manifest.kind)
        where tags[record.stage] != nil && git?.hasCommit(record.commit) == true {
            return nil
        }
        return owners.min()
    }
}
