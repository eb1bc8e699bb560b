// The index of an image with several platforms: requested when the last of them is done (Platforms.md#the-index).
import Digests
import Images
import Reports
import Scheduling
import Stages

extension BuildMachine {
    /// The targets of one image of werf.yaml, which are adjacent. The first holds the state of their index.
    func platformTargets(of image: Int) -> ClosedRange<Int> {
        let name = images[image].target.name
        var first = image
        var last = image
        while first > 0, images[first - 1].target.name == name { first -= 1 }
        while last + 1 < images.count, images[last + 1].target.name == name { last += 1 }
        return first...last
    }

    /// Nil for an image with one platform, and while a platform is not done.
    private func indexedStages(of image: Int) -> IndexedStages? {
        let targets = images[platformTargets(of: image)]
        guard targets.count > 1 else { return nil }
        let entries = targets.compactMap { state in
            state.published.map { IndexedStages.Entry(platform: state.target.platform, stage: $0.id) }
        }
        return entries.count == targets.count ? IndexedStages(entries) : nil
    }

    /// Call it before `image` is closed: an index that is under way keeps the build open.
    mutating func requestIndex(after image: Int) -> [Effect] {
        guard phase == .building, !request.mode.isPlan, let stages = indexedStages(of: image) else { return [] }
        openCount += 1
        let first = platformTargets(of: image).lowerBound
        images[first].indexRequestedAt = now
        return [.index(image: first, IndexRequest(stages: stages, isCheck: request.onlyChecks))]
    }

    mutating func indexed(_ image: Int, _ outcome: IndexOutcome?) -> [Effect] {
        guard let stages = indexedStages(of: image) else { return [] }
        openCount -= 1
        let title = StageTitle(indexOf: images[image].target.name)
        guard let outcome else {
            images[image].missing.append(MissingStage(title: title, digest: stages.id.digest))
            return [.report(.missing(title, digest: stages.id.digest))] + endIfOver()
        }
        let platforms = images[platformTargets(of: image)].compactMap(\.record)
        images[image].indexRecord = ImageRecord(index: outcome.facts, repo: request.repo, of: platforms)
        guard outcome.isWritten else { return [.report(.stageReused(title, outcome.facts))] + endIfOver() }
        images[image].isNew = true
        let duration = Duration.nanoseconds(now.nanoseconds - images[image].indexRequestedAt.nanoseconds)
        return [.report(.stagePublished(title, outcome.facts, duration: duration, adopted: false))] + endIfOver()
    }

    mutating func indexFailed(_ image: Int, _ message: String) -> [Effect] {
        openCount -= 1
        let name = images[image].target.name
        let text = "the index of image \(name.isEmpty ? "~" : name): \(message)"
        guard request.keepsGoing else { return fail(text) }
        if failure == nil { failure = text }
        return [.report(.warning(text))] + endIfOver()
    }

    /// One for each image that is done, after those of the images inside it. Several platforms are done with their index.
    var records: [ImageRecord] {
        images.indices.flatMap { image -> [ImageRecord] in
            let targets = platformTargets(of: image)
            guard let record = targets.count == 1 ? images[image].record : images[image].indexRecord else { return [] }
            return targets.flatMap { images[$0].internalRecords(in: request.repo) } + [record]
        }
    }
}
