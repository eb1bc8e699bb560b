// How a build ends: stopped, failed, or done, and what has come of it.
package import Digests
package import Reports
import Scheduling
package import Stages

extension BuildMachine {
    mutating func fail(_ message: String) -> [Effect] {
        if failure == nil { failure = message }
        return stop(.shutdown)
    }

    /// Ends the build so that it is planned anew. Nodes remember what they made: what they began is waited for.
    mutating func planAgain(_ reason: String) -> [Effect] {
        guard phase == .building else { return [] }
        lostForGood = reason
        // A stopped publication may leave its tag, and no node would learn which snapshots belong to it.
        let awaited = running.filter { cacheWriters.publishesWrites(vertices[$0.vertex]) }.flatMap { began($0) }
        return [.report(.warning("\(reason): replanning the build after running \(request.unitName)s finish"))]
            + awaited + stop(.replanned)
    }

    mutating func stop(_ reason: Scheduler.StopReason) -> [Effect] {
        phase = .stopping
        return schedule(.cancelled(Self.build, reason))
    }

    mutating func ended(_ outcome: Scheduler.BuildOutcome) -> [Effect] {
        guard case .done = outcome, failure == nil else {
            if case .cancelled(let reason) = outcome {
                mustPlanAgain = reason == .replanned
                failure = failure ?? (mustPlanAgain ? "\(lostForGood): replanning the build" : reason.message)
            }
            if request.keepsGoing, case .failed(_, let count) = outcome, count > 1 {
                failure = "\(failure ?? "") (the first of \(count) failed stages)"
            }
            return endOrRetry()
        }
        // A check can still fail on its final repo or custom tags, so its delivery protects the images.
        guard request.mode == .build, !request.returnsImages else { return deliver() }
        // All images are done: what werf's cleanup must know is written last. As in werf the names of all images are
        // made sure of as soon as anything was built.
        phase = .keeping
        let isNew = images.contains(where: \.isNew)
        return [.keep(records.map { KeptImage($0, isNew: isNew) })]
    }

    mutating func closingStep(_ event: Event) -> [Effect] {
        switch event {
        case .kept: return deliver()
        case .delivered: return end()
        case .layerLost(let message):
            failure = message
            mustPlanAgain = true
            return [.report(.warning(message))] + endOrRetry()
        case .writesLost(let caches): return runWritersAgain(forLinksIn: caches)
        case .failed(let message):
            failure = message
            return endOrRetry(isAfterDelivery: phase == .delivering)
        case .cancelled(let reason):
            failure = reason.message
            return end()
        default: return []
        }
    }

    private mutating func deliver() -> [Effect] {
        guard !request.mode.isPlan, images.allSatisfy(\.missing.isEmpty) else { return end() }
        phase = .delivering
        return [request.returnsImages ? .deliverImages(images.compactMap(\.finished)) : .deliver(records)]
    }

    mutating func end() -> [Effect] {
        phase = .over
        return [.end(outcome())]
    }

    /// What has come of the build so far.
    func outcome() -> BuildOutcome {
        BuildOutcome(
            records: records, missing: images.flatMap(\.missing), failure: failure, durations: carryover.measured,
            mustPlanAgain: mustPlanAgain, images: images.map { SolvedImage(state: $0, repos: repos) },
            restartCount: carryover.round)
    }
}

extension Scheduler.StopReason {
    var message: String {
        switch self {
        case .user: "stopped by the user"
        case .deadline: "stopped: the time limit was reached"
        case .tooManyStages(let limit): "the build has more than \(limit) stages"
        case .shutdown, .replanned, .failed, .overtaken, .replaced: "the build was stopped"
        }
    }
}

/// What a build came to.
package struct BuildOutcome: Sendable {
    /// Of the images that are done, in the request's order, each after the images inside it. An image with several
    /// platforms has one record, that of its index; those inside it have one for each platform.
    package let records: [ImageRecord]
    /// Stages that a check did not find.
    package let missing: [MissingStage]
    /// Nil when everything was done.
    package var failure: String?
    /// Nanoseconds that runs, publications and images took, by keys that stay the same when contents change.
    package let durations: [String: Int64]
    /// It failed because something was lost with a node: the same request may succeed now.
    package let mustPlanAgain: Bool
    /// In the request's order.
    package let images: [SolvedImage]
    /// How often the build started over.
    package var restartCount = 0
    /// Nil when nothing was made a second time.
    package var verification: Verification?
    /// What changed since an earlier build on the mesh, at the first missed stage that each change reaches.
    package var causes: [StageIndex: String] = [:]
}

package struct MissingStage: Hashable, Sendable {
    package let title: StageTitle
    package let digest: StageDigest
}
