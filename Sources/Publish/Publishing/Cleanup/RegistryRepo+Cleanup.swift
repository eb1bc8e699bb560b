// What a build does for cleanup: it avoids marked stages, protects its images, and starts over if one is lost.
import Digests
import Fetching
import Reports
package import Solver
import Synchronization

extension RegistryRepo {
    package func keep(_ images: [KeptImage]) async throws {
        let used = images.map { image in
            let pinned = StagePins.Image(
                tag: image.stage.description, stages: image.stages.map(\.description),
                manifests: Dictionary(uniqueKeysWithValues: image.manifests.map { ("\($0.key)", "\($0.value)") }))
            return ImageProtection.Image(name: image.name, pinned: pinned, isNew: image.isNew)
        }
        guard let loss = try await protection.protect(used, listed: otherTags()) else { return }
        hasLostStages.store(true, ordering: .relaxed)
        report(.warning(loss.description))
        throw loss
    }

    package func rejectBroken() async throws -> Bool {
        let hasRejected = try await rejectNoted()
        return hasLostStages.exchange(false, ordering: .relaxed) || hasRejected
    }

    /// A listing in which the stages that a cleanup has marked are rejected. They are not rejected in the repo: the
    /// cleanup may keep them for another build.
    func withoutMarkedStages(_ names: [String]) async throws -> [String] {
        let marked = try await protection.pins.marked(in: names)
        markedDigests.withLock { $0.formUnion(marked.compactMap { StageID(tag: $0)?.digest }) }
        return names + marked.sorted().map { $0 + TagListing.rejectedSuffix }
    }
}
