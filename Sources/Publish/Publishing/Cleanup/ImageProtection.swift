// Protects the images whose names a command hands out from being deleted by a cleanup.
import Registry
import Solver
import Synchronization
import Tasks

/// This says which service tags are written for cleanup. A project that has switched them off has no such value.
package struct CleanupTags: Sendable {
    /// The commits for which the images were built: HEAD, and the branch of a virtual merge. It is empty if cleanup
    /// ignores git's history, or the files are not those of a commit.
    package let commits: [String]

    package init(commits: [String]) { self.commits = commits }
}

/// The protection writes service tags for later cleanups, and pins for running ones. A registry that denies these
/// writes causes a warning and no error.
final class ImageProtection: Sendable {
    struct Image: Sendable {
        let name: String
        let pinned: StagePins.Image
        /// The command published something.
        var isNew = false
    }

    let pins: StagePins
    private let meta: MetaRepo
    private let cleanup: CleanupTags?
    private let warn: @Sendable (String) -> Void
    /// Service tags that an earlier call has dealt with.
    private let handledTags = Mutex<Set<String>>([])
    private let hasWarned = Atomic(false)

    private static let tagsAtOnce = 32

    init(
        _ meta: MetaRepo, cleanup: CleanupTags?, nonce: @escaping @Sendable () -> String,
        warn: @escaping @Sendable (String) -> Void
    ) {
        self.meta = meta
        self.cleanup = cleanup
        self.warn = warn
        pins = StagePins(meta.primary, now: meta.primary.now, nonce: nonce, clock: ContinuousClock())
    }

    func verifyMetaRepo(among names: [String]) async throws { try await meta.verify(among: names) }

    /// Returns an error if a cleanup has deleted or marked a stage of `images`.
    ///
    /// - Parameter listed: the service tags in an earlier listing of the primary repo.
    func protect(_ images: [Image], listed: Set<String>) async throws -> PublishingError? {
        var present = listed
        if meta.isSeparate, !serviceTags(of: images, present: []).isEmpty {
            present = Set(try await meta.markers.tags())
            try await unlessDenied(meta.markerTag, meta.ensureMarker)
        }
        let wanted = serviceTags(of: images, present: present)
        try await put(wanted.subtracting(present))
        let verdict = try await pins.check(images.map(\.pinned)) { tag, stages in
            try await unlessDenied(tag.description) { try await meta.primary.put(tag, stages: stages) }
        }
        if let loss = loss(deleted: verdict.deleted, marked: verdict.marked) { return loss }
        // A cleanup that ran during the command may have deleted them, and kept the stages for another reason.
        if !meta.isSeparate { try await put(wanted.intersection(present).subtracting(verdict.names)) }
        handledTags.withLock { $0.formUnion(wanted) }
        return nil
    }

    func loss(deleted: Set<String>, marked: Set<String>) -> PublishingError? {
        guard let lost = deleted.union(marked).min() else { return nil }
        let fate = deleted.contains(lost) ? "was deleted during the build" : "is being deleted by a cleanup"
        let others = deleted.count + marked.count - 1
        return PublishingError(
            "the stage \(meta.primary.repository):\(lost) \(fate)" + (others > 0 ? ", like \(others) more" : ""))
    }

    /// A cleanup ignores the `meta-` tags of an image that is neither managed nor in its own werf.yaml. So a new `meta-` tag
    /// comes with the image's name even on a cache hit, as after a rename.
    private func serviceTags(of images: [Image], present: Set<String>) -> Set<String> {
        guard let cleanup else { return [] }
        let handled = handledTags.withLock { $0 }
        let tags = images.flatMap { image -> [String] in
            let records = cleanup.commits
                .map { ServiceTags.metadata(image: image.name, commit: $0, stage: image.pinned.tag) }
                .filter { !handled.contains($0) }
            let needsName = image.isNew || !present.isSuperset(of: records)
            return records + (needsName ? [ServiceTags.managedImage(image.name)] : [])
        }
        return Set(tags).subtracting(handled)
    }

    private func put(_ tags: Set<String>) async throws {
        let batch = MarkerBatch(meta.markers)
        _ = try await mapBounded(tags.sorted(), atOnce: Self.tagsAtOnce) { [self] tag in
            try await unlessDenied(tag) { try await batch.put(tag) }
        }
    }

    /// The registry has the images all the same. A denial may be for some tags only, so the others are still tried.
    @discardableResult
    private func unlessDenied(_ tag: String, _ write: () async throws -> Void) async throws -> Bool {
        do {
            try await write()
            return true
        } catch let error as RegistryError where error.isWriteDenied {
            if !hasWarned.exchange(true, ordering: .relaxed) {
                warn("the tag \(tag) was not written, so a cleanup may delete the images of this commit: \(error)")
            }
            return false
        }
    }
}

extension RegistryError {
    /// Of a write: the credentials or the registry are read-only. A token without `push` gets 401, and a front that only
    /// serves pulls may answer 400 or 404.
    var isWriteDenied: Bool {
        isForbidden || isRedirectedPush || kind == .unauthorized || kind == .refused || isNotFound
    }
}
