// Copies final images to the final repo and gives them their custom tags, once all are built.
import Images
package import Reports
import Solver
import Stages
import Tasks

/// This is one destination of final images. The delivery copies the images and their referrers to all destinations, and
/// moves custom tags last, so no custom tag names an image whose signatures or other copies are yet to come. A check
/// writes nothing.
package struct FinalImages: Sendable {
    /// Nil where they stay in the build's own repo only.
    private let repo: FinalRepo?
    /// Nil where their names are enough.
    private let tagger: CustomTagger?
    /// Nothing is written: what is missing is an error.
    private let isCheck: Bool
    private let report: @Sendable (BuildEvent) -> Void

    /// Ends the error of a check.
    private static let withoutCheck = "with weft build --require-built-images, which copies and tags built images"

    /// Images that are copied and tagged at once.
    private static let imagesAtOnce = 4
    /// Of each of those.
    private static let platformsAtOnce = 4

    package init(
        repo: FinalRepo?, tagger: CustomTagger?, isCheck: Bool, report: @escaping @Sendable (BuildEvent) -> Void
    ) {
        self.repo = repo
        self.tagger = tagger
        self.isCheck = isCheck
        self.report = report
    }

    /// Returns the records as reports have them: of images that were copied, with their names in the first final repo.
    ///
    /// - Parameter sourceTags: those of the build's own repo that name no stage.
    package static func deliver(_ records: [ImageRecord], to destinations: [FinalImages], sourceTags: Set<String>)
        async throws -> [ImageRecord]
    {
        var placed: [[ImageRecord]] = []
        for destination in destinations { placed.append(try await destination.copy(records, sourceTags)) }
        for (destination, records) in zip(destinations, placed) { try await destination.tag(records) }
        return placed.first ?? records
    }

    private func copy(_ records: [ImageRecord], _ sourceTags: Set<String>) async throws -> [ImageRecord] {
        let copied = try await repo?.tags() ?? []
        let placed = try await mapBounded(records, atOnce: Self.imagesAtOnce) { [self] record in
            record.isFinal ? try await place(record, copied) : record
        }
        if !isCheck {
            let finals = zip(records, placed).filter { $0.0.isFinal }
            try await repo?.copyReferrers(of: finals, sourceTags: sourceTags, report: report)
        }
        return placed
    }

    private func tag(_ placed: [ImageRecord]) async throws {
        _ = try await mapBounded(placed.filter(\.isFinal), atOnce: Self.imagesAtOnce) { [self] record in
            for tag in tagger?.tags(of: record) ?? [] { try await put(tag, record) }
        }
    }

    private func place(_ record: ImageRecord, _ copied: Set<String>) async throws -> ImageRecord {
        guard let repo else { return record }
        guard record.platforms.isEmpty else { return try await placeIndex(record, in: repo, copied) }
        if copied.contains(record.facts.tag), let facts = try await repo.facts(of: record.facts) {
            report(.detail("the final image \(facts.name) already exists"))
            return record.copied(to: repo.name, as: facts)
        }
        let title = Self.title(record)
        guard !isCheck else { throw Self.missing(record, in: repo) }
        let facts = try await timed(title) { try await repo.copy(record.facts, subject: title.description) }
        return record.copied(to: repo.name, as: facts)
    }

    /// The platforms' images are copied like any other, and get an index of the manifests that they have there.
    private func placeIndex(
        _ record: ImageRecord, in repo: FinalRepo, _ copied: Set<String>
    ) async throws -> ImageRecord {
        let index = RegistryIndex(images: repo.images, repo: repo.name, stages: try IndexedStages(record))
        let isListed = copied.contains(record.facts.tag)
        // werf copies the images of an index without their tags.
        if isCheck, isListed, !record.platforms.allSatisfy({ copied.contains($0.facts.tag) }), let source = repo.source,
            let facts = try await index.find(manifestsOf: source)
        {
            return ImageRecord(index: facts, repo: repo.name, of: record.platforms)
        }
        let platforms = try await mapBounded(record.platforms, atOnce: Self.platformsAtOnce) { [self] in
            try await place($0, copied)
        }
        if isListed, let facts = try await index.find() {
            report(.detail("the final image \(facts.name) already exists"))
            return ImageRecord(index: facts, repo: repo.name, of: platforms)
        }
        guard !isCheck else { throw Self.missing(record, in: repo) }
        let original = repo.source.map { ($0.repository, record.facts.imageID) }
        let facts = try await timed(Self.title(record)) { try await index.write(copying: original).facts }
        return ImageRecord(index: facts, repo: repo.name, of: platforms)
    }

    private static func missing(_ record: ImageRecord, in repo: FinalRepo) -> PublishingError {
        PublishingError(
            "\(title(record)) is not in the final repo: \(repo.name):\(record.facts.tag) not found; publish it "
                + withoutCheck)
    }

    private func put(_ tag: String, _ record: ImageRecord) async throws {
        guard let tagger else { return }
        let name = "\(record.repo):\(tag)"
        if isCheck {
            guard try await !tagger.leads(tag, to: record) else { return }
            throw PublishingError(
                "the custom tag \(name) is missing or points to another image; set it " + Self.withoutCheck)
        }
        guard try await !tagger.has(tag, record) else { return }
        try await timed(Self.title(record)) {
            if try await !tagger.put(tag, record) {
                report(
                    .warning(
                        "the service tag of \(name) can't be overwritten and names another stage, so werf's cleanup "
                            + "may delete \(name) with that stage"))
            }
            return record.facts.named(name)
        }
    }

    /// Tells of an image that is stored once more.
    @discardableResult
    private func timed(_ title: StageTitle, _ store: () async throws -> StageFacts) async throws -> StageFacts {
        let clock = ContinuousClock()
        let start = clock.now
        let facts = try await store()
        report(.stagePublished(title, facts, duration: start.duration(to: clock.now), adopted: false))
        return facts
    }

    private static func title(_ record: ImageRecord) -> StageTitle {
        guard record.platforms.isEmpty else { return StageTitle(indexOf: record.name) }
        return StageTitle(image: record.label, name: record.stages.last?.name ?? "dockerfile", text: "", place: "")
    }
}
