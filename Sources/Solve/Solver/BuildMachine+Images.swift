// Images: opened in the order of their dependencies, expanded by their frontend, done.
import Digests
import Images
import Reports
import Scheduling
import Stages

extension BuildMachine {
    mutating func openFirst() -> [Effect] {
        var effects: [Effect] = []
        for index in images.indices where images[index].waitsFor == 0 { effects += open(index) }
        return effects + endIfOver()
    }

    private mutating func open(_ index: Int) -> [Effect] {
        guard images[index].phase == .waiting else { return advance(index) }
        images[index].early = nil
        return [begin(index), expand(index, deferred: nil)]
    }

    mutating func begin(_ index: Int) -> Effect {
        images[index].phase = .building
        images[index].startedAt = now
        openCount += 1
        return .report(.imageStarted(image: images[index].name))
    }

    /// Of an image that was opened.
    func dependencies(of image: Int) -> [PublishedStage] {
        images[image].target.needs.compactMap { images[$0].published }
    }

    // MARK: Expansion

    private mutating func expand(_ image: Int, deferred: Stage?) -> Effect {
        images[image].next = nil
        images[image].pending += 1
        var chosen: [Int: PublishedStage] = [:]
        for (number, state) in images[image].states.enumerated() { chosen[number] = state.published }
        var request = ExpansionRequest(
            image: image, dependencies: dependencies(of: image), stages: images[image].stages, chosen: chosen,
            deferred: deferred)
        request.dependencyStages = images[image].target.needs.map { images[$0].publishedStages }
        request.isCacheHit = images[image].carriedState != nil
        return .expand(request)
    }

    /// A deferred stage is the image's last.
    mutating func expandDeferred(_ image: Int) -> [Effect] { [expand(image, deferred: images[image].removeLast())] }

    mutating func expanded(_ image: Int, _ expansion: Expansion) -> [Effect] {
        guard !expansion.stages.dropLast().contains(where: \.isDeferred) else {
            return imageFailed(image, "its frontend deferred a stage that is not the last")
        }
        images[image].pending -= 1
        guard images[image].early == nil else { return confirmEarlySteps(image, expansion) }
        var effects: [Effect] = []
        if let (number, reason) = expansion.replaces {
            let text = "\(images[image].stages[number].title) is not reused: \(reason)"
            // One that was adopted from another builder has vertices. The next round finds it as a plain cache hit.
            guard let removed = images[image].removeCacheHits(from: number) else { return planAgain(text) }
            repos.replaced.insert(removed)
            effects.append(.report(.warning(text)))
        }
        var expansion = expansion
        carryover.caches.renewals.prepare(&expansion, of: images[image])
        places.addLinkedLayers(of: expansion.stages, nodeNames: nodeNames)
        images[image].append(expansion)
        images[image].nameStages()
        grounds[image] = nil
        return effects + advance(image)
    }

    /// Settles what can be settled; then asks for more stages, or ends the image, if it is that far.
    mutating func advance(_ image: Int) -> [Effect] {
        guard images[image].early == nil else { return advanceEarly(image) }
        let effects = settleReady(image) + closeIfFailed(image)
        guard images[image].phase == .building, images[image].pending == 0 else { return effects }
        if request.mode == .plan(expandsAll: true), images[image].stages.last?.isDeferred == true,
            let state = images[image].states.last, state.published != nil
        {
            images[image].carriedState = state
            return effects + expandDeferred(image)
        }
        switch images[image].next {
        case .done(let last):
            if let published = images[image].states[last.number].published { return effects + done(image, published) }
        case .needs(let stages):
            if phase == .building, stages.allSatisfy({ images[image].states[$0.number].published != nil }) {
                return effects + [expand(image, deferred: nil)]
            }
        case .after(let stage):
            let state = images[image].states[stage.number]
            if phase == .building, state.published != nil || (request.mode.isPlan && state.isSettled) {
                return effects + [expand(image, deferred: nil)]
            }
        case nil: break
        }
        // A dry run publishes nothing, so it gets no further.
        return effects + (request.mode.isPlan ? close(image) : [])
    }

    // MARK: The end of an image

    private mutating func done(_ image: Int, _ published: PublishedStage) -> [Effect] {
        let inner = images[image].internalRecords(in: request.repo)
        let nanoseconds = now.nanoseconds - images[image].startedAt.nanoseconds
        let record = images[image].record(as: published, in: request.repo, beside: inner, .nanoseconds(nanoseconds))
        images[image].published = published
        images[image].record = record
        if !images[image].dependents.isEmpty {
            let named = zip(images[image].stages, images[image].states).compactMap { stage, state in
                state.published.map { (stage.title.name, $0) }
            }
            images[image].publishedStages = Dictionary(named) { _, last in last }
        }
        if record.isRebuilt { carryover.measured[DurationKey.image(images[image].name)] = nanoseconds }
        return (inner + [record]).map { .report(.imageFinished($0)) } + requestIndex(after: image) + close(image)
    }

    mutating func miss(_ image: Int, _ title: StageTitle, _ digest: StageDigest) -> [Effect] {
        images[image].missing.append(MissingStage(title: title, digest: digest))
        return [.report(.missing(title, digest: digest))] + close(image)
    }

    /// Nothing more comes from this image: others may begin, or the build may end.
    mutating func close(_ image: Int) -> [Effect] {
        images[image].phase = .done
        openCount -= 1
        guard phase == .building else { return [] }
        var effects: [Effect] = []
        if images[image].published != nil {
            for dependent in images[image].dependents {
                images[dependent].waitsFor -= 1
                if images[image].firstPublication != nil { images[dependent].publishingNeeds -= 1 }
                effects += images[dependent].waitsFor == 0 ? open(dependent) : askEarlySteps(dependent)
            }
        }
        return effects + endIfOver()
    }

    mutating func endIfOver() -> [Effect] {
        guard openCount == 0 else { return [] }
        // The next build of this commit would choose the replacement, and find nothing above it.
        if request.mode == .build, failure == nil, !repos.replaced.isEmpty,
            let image = images.first(where: { !repos.replaced.isDisjoint(with: $0.states.compactMap(\.id)) })
        {
            return planAgain("image \(image.target.displayName) has a stage that was replaced for another image")
        }
        let waiting = images.filter { $0.phase == .waiting }.map(\.target.displayName)
        guard !waiting.isEmpty, !request.mode.isPlan else { return schedule(.sealed(Self.build)) }
        guard request.mode == .check || failure != nil else {
            return fail("the images \(waiting.joined(separator: ", ")) wait for each other")
        }
        let reason =
            request.mode == .check
            ? "was not looked up: its digest depends on a missing image"
            : "was not built: an image that it depends on failed"
        let warnings = waiting.map { Effect.report(.warning("image \($0) \(reason)")) }
        return warnings + schedule(.sealed(Self.build))
    }
}
