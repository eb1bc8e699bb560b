// werf's cleanup report (Cleanup.md#report).
import GoCompat
import Images
import Solver

package struct CleanupReport: Sendable {
    package struct Item: Hashable, Sendable {
        package enum Kind: String, CaseIterable, Sendable {
            case stage, finalStage, customTag, rejectedStage, rejectedStageMarker, imageMetadata, managedImage,
                importMetadata, referrer
        }

        package let kind: Kind
        package var tag = ""
        package var reason: KeepReason?
        var imageName = ""
        var stageID = ""
        var commit = ""
        var id = ""
    }

    private let header: [(String, String)]
    package let kept: [Item]
    package let deleted: [Item]

    /// - Parameter repo: as the user wrote it; so is `finalRepo`.
    package init(_ outcome: CleanupRun.Outcome, command: String, isDryRun: Bool, repo: String, finalRepo: String?) {
        header =
            [("command", Self.quoted(command)), ("dryRun", "\(isDryRun)"), ("repo", Self.quoted(repo))]
            + (finalRepo.map { [("finalRepo", Self.quoted($0))] } ?? [])
        let inventory = outcome.plan.inventory
        let repos = inventory.repos
        let rejected = inventory.rejectedStages
        let customTags = inventory.customTags
        let names = Dictionary(
            inventory.managedImages.union(outcome.plan.imageNames).map { (ServiceTags.metadataID($0), $0) },
            uniquingKeysWith: min)
        func item(_ tag: String, of repository: RepositoryName, reason: KeepReason?) -> Item? {
            guard repository == repos.final || repos.hasServiceTags(repository) else { return nil }
            switch (inventory[repository].tags[tag]?.kind ?? .other, reason) {
            case (.stage, _), (.index, _):
                if repository != repos.primary {
                    return repository == repos.final ? Item(kind: .finalStage, tag: tag, reason: reason) : nil
                }
                return Item(
                    kind: reason == nil && rejected.contains(tag) ? .rejectedStage : .stage, tag: tag, reason: reason)
            case (.other, _): return customTags[tag] == nil ? nil : Item(kind: .customTag, tag: tag)
            case (_, .some), (.customTagMarker, _): return nil
            case (.rejectedMarker, nil): return Item(kind: .rejectedStageMarker, tag: tag)
            case (.managedImage(let name), nil): return Item(kind: .managedImage, imageName: name)
            case (.importMetadata(let id), nil): return Item(kind: .importMetadata, id: id)
            case (.imageMetadata(let record), nil):
                let name = names[record.imageID]
                return Item(
                    kind: .imageMetadata, imageName: name ?? "", stageID: record.stage, commit: record.commit,
                    id: name == nil ? record.imageID : "")
            }
        }
        func ordered(_ items: [Item]) -> [Item] {
            let groups = Dictionary(grouping: items, by: \.kind)
            return Item.Kind.allCases.flatMap { kind in
                groups[kind, default: []].sorted {
                    ($0.tag, $0.imageName, $0.id, $0.stageID, $0.commit) < (
                        $1.tag, $1.imageName, $1.id, $1.stageID, $1.commit
                    )
                }
            }
        }
        kept = ordered(
            outcome.plan.kept.flatMap { repository, tags in
                tags.compactMap { item($0.key, of: repository, reason: $0.value) }
            })
        deleted = ordered(
            outcome.deleted.flatMap { deletion -> [Item] in
                guard deletion.isReferrer else {
                    return deletion.tags.compactMap { item($0, of: deletion.repository, reason: nil) }
                }
                let id = "\(deletion.repository)@\(deletion.digest)"
                return (deletion.tags.isEmpty ? [""] : deletion.tags).map { Item(kind: .referrer, tag: $0, id: id) }
            })
    }

    /// Laid out as werf's. `detail` is weft's own.
    package var json: String {
        func object(_ members: [(String, String)], indent: String) -> String {
            "{\n" + members.map { "\(indent)\t\"\($0)\": \($1)" }.joined(separator: ",\n") + "\n\(indent)}"
        }
        func list(_ items: [Item]) -> String {
            let objects = items.map { item in
                let members = [
                    ("type", item.kind.rawValue), ("tag", item.tag), ("reason", item.reason?.rule ?? ""),
                    ("detail", item.reason?.detail ?? ""), ("imageName", item.imageName), ("stageID", item.stageID),
                    ("commit", item.commit), ("id", item.id),
                ]
                return "\t\t" + object(members.filter { !$1.isEmpty }.map { ($0, Self.quoted($1)) }, indent: "\t\t")
            }
            return items.isEmpty ? "[]" : "[\n" + objects.joined(separator: ",\n") + "\n\t]"
        }
        return object(header + [("kept", list(kept)), ("deleted", list(deleted))], indent: "") + "\n"
    }

    private static func quoted(_ text: String) -> String { GoJSONString.quoted(text) }
}
