// What a build does for cleanup: it writes service tags, and makes sure that its stages are there to stay.
import Digests
import Fetching
import Registry
import Reports
package import Solver
import Synchronization
import Tasks

/// What is written for cleanup; nothing at all where the project switched it off.
package struct CleanupTags: Sendable {
    /// For which the images were built: HEAD, and the branch of a virtual merge. None where cleanup does not look at git's
    /// history, or the files are no commit's.
    package let commits: [String]

    package init(commits: [String]) { self.commits = commits }
}

extension RegistryRepo {
    package func keep(_ images: [KeptImage]) async throws {
        let wanted = serviceTags(of: images).filter { tag in !keptTags.withLock { $0.contains(tag) } }
        let present =
            meta.isSeparate && !wanted.isEmpty ? Set(try await meta.markers.tags()) : await seen.listing?.others ?? []
        if meta.isSeparate, !wanted.isEmpty { try await unlessForbidden(meta.markerTag, meta.ensureMarker) }
        try await put(wanted.filter { !present.contains($0) })
        let used = images.map { image in
            StagePins.Image(
                tag: image.stage.description, stages: image.stages.map(\.description),
                manifests: Dictionary(uniqueKeysWithValues: image.manifests.map { ("\($0.key)", "\($0.value)") }))
        }
        let verdict = try await pins.check(used) { tag, stages in
            try await unlessForbidden(tag.description, cleanup: "the cleanup that is running") {
                try await markers.put(tag, stages: stages)
            }
        }
        if let lost = verdict.deleted.union(verdict.marked).min() { throw noteLoss(of: lost, verdict) }
        // A cleanup that ran during the build may have deleted them, and kept the stages for another reason.
        let current = Set(verdict.names)
        if !meta.isSeparate { try await put(wanted.filter { present.contains($0) && !current.contains($0) }) }
        keptTags.withLock { $0.formUnion(wanted) }
    }

    package func rejectBroken() async throws -> Bool {
        let hasRejected = try await rejectNoted()
        return hasLostStages.exchange(false, ordering: .relaxed) || hasRejected
    }

    /// A listing in which the stages that a cleanup has marked are rejected. They are not rejected in the repo: the
    /// cleanup may keep them for another build.
    func withoutMarkedStages(_ names: [String]) async throws -> [String] {
        let marked = try await pins.marked(in: names)
        markedDigests.withLock { $0.formUnion(marked.compactMap { StageID(tag: $0)?.digest }) }
        return names + marked.sorted().map { $0 + TagListing.rejectedSuffix }
    }

    /// Builds have always run beside a marker that werf wrote, and still do.
    func verifyMetaRepo(among names: [String]) async throws {
        do {
            try await meta.verify(among: names)
        } catch let error as MetaRepo.MissingFlag where !error.isMarkedByWeft {
            report(.warning("\(error). Until then werf's cleanup may delete the images of this build"))
        }
    }

    private func noteLoss(of lost: String, _ verdict: StagePins.Verdict) -> PublishingError {
        hasLostStages.store(true, ordering: .relaxed)
        let fate = verdict.deleted.contains(lost) ? "was deleted during the build" : "is being deleted by a cleanup"
        let others = verdict.deleted.count + verdict.marked.count - 1
        let error = PublishingError("the stage \(name):\(lost) \(fate)" + (others > 0 ? ", like \(others) more" : ""))
        report(.warning(error.description))
        return error
    }

    private func serviceTags(of images: [KeptImage]) -> [String] {
        guard let cleanup else { return [] }
        let tags = images.flatMap { image in
            (image.isNew ? [ServiceTags.managedImage(image.name)] : [])
                + cleanup.commits.map { ServiceTags.metadata(image: image.name, commit: $0, stage: image.stage) }
        }
        // An image inside a staged one comes once for each platform.
        var distinct: Set<String> = []
        return tags.filter { distinct.insert($0).inserted }
    }

    private static let serviceTagsAtOnce = 32

    private func put(_ tags: [String]) async throws {
        let batch = MarkerBatch(meta.markers)
        _ = try await mapBounded(tags, atOnce: Self.serviceTagsAtOnce) { [self] tag in
            try await unlessForbidden(tag) { try await batch.put(tag) }
        }
    }

    /// A registry that does not let us write such a tag has the images all the same (Tags.md#service-tags).
    @discardableResult
    private func unlessForbidden(_ tag: String, cleanup: String = "werf's cleanup", _ write: () async throws -> Void)
        async throws -> Bool
    {
        do {
            try await write()
            return true
        } catch let error as RegistryError where error.isForbidden {
            report(
                .warning(
                    "the tag \(tag) was not written, so \(cleanup) may delete the images it protects: \(error)"))
            return false
        }
    }
}
