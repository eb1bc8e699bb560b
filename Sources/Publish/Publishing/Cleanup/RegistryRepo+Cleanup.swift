// Protects a build's images from cleanup, and makes the build start over if one of their stages is lost.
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
}
