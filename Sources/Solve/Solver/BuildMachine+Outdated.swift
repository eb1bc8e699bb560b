// Results that count no more are made again, and with them what was made on them.
import Reports
import Scheduling
import Stages

extension BuildMachine {
    /// The result of `index` is gone, or of no use: whoever calls has the scheduler make it again.
    ///
    /// - Parameter reason: why, after the stage's name.
    mutating func makeAgain(
        _ index: StageIndex, _ vertex: Scheduler.StageIndex, _ reason: String
    ) -> [Effect] {
        images[index.image].states[index.number].result = nil
        images[index.image].underWay += 1
        places.remove(user: vertex)
        return [.report(.warning("\(title(of: index)) \(reason) and will be rebuilt"))] + stopRuns(above: index)
    }

    /// `index` was published with other files than it was made with: what was made on those is of no use.
    mutating func makeAgain(above index: StageIndex) -> [Effect] {
        guard phase == .building else { return [] }
        let reason = "depends on \(title(of: index)), which was published with different files,"
        var effects = stopRuns(above: index)
        var gone: [Scheduler.StageIndex] = []
        for (stage, vertex) in runs(above: index) where images[stage.image].states[stage.number].result != nil {
            effects += makeAgain(stage, vertex, reason)
            gone.append(vertex)
        }
        return effects + schedule(.lost(Self.build, gone))
    }

    /// What runs on a published stage that gets other files is stopped, and begins again when they are there.
    /// Steps go on: `ran` sees whether what they stand on came out the same.
    private mutating func stopRuns(above index: StageIndex) -> [Effect] {
        guard images[index.image].stages[index.number].publicity == .published else { return [] }
        let above = Set(runs(above: index).map(\.vertex))
        let jobs = running.filter { above.contains($0.vertex) && !outdated.contains($0) }
        outdated.formUnion(jobs)
        return jobs.sorted { $0.attempt.raw < $1.attempt.raw }.flatMap { job -> [Effect] in
            let text = "restarting \(title(of: job.vertex)): its input layers are outdated"
            return [.report(.warning(text)), .stop(job)]
        }
    }

    /// The runs of all that stands on `index`, in any image, but for those that look at nothing below them.
    private func runs(above index: StageIndex) -> [(stage: StageIndex, vertex: Scheduler.StageIndex)] {
        var found: Set<StageIndex> = []
        var open = [index]
        while let below = open.popLast() {
            let above = images[below.image].followings[below.number].map { StageIndex(image: below.image, number: $0) }
            for stage in above + (followers[below] ?? []) where found.insert(stage).inserted { open.append(stage) }
        }
        return found.sorted().compactMap { stage in
            guard case .made(let vertex?, _) = images[stage.image].states[stage.number].fate,
                !images[stage.image].stages[stage.number].work.needsNothingBelow
            else { return nil }
            return (stage, vertex)
        }
    }
}
