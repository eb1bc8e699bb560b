// What fails: jobs that end without a result, and all that a build which keeps going has to give up with them.
import Reports
import Scheduling
import Stages

extension BuildMachine {
    /// `follower` has the key that `maker` makes: it waits for the publication, or fails with the maker.
    mutating func follow(_ maker: StageIndex, _ follower: StageIndex) {
        guard !lost.contains(maker) else {
            images[follower.image].hasFailed = true
            return
        }
        followers[maker, default: []].append(follower)
        images[follower.image].underWay += 1
    }

    /// The vertex failed, or waits for one that did.
    mutating func lose(_ vertex: Scheduler.StageIndex) -> [Effect] {
        guard phase == .building else { return [] }
        let index =
            switch vertices[vertex] {
            case .run(let index), .publish(let index): index
            }
        images[index.image].hasFailed = true
        images[index.image].underWay -= 1
        return loseFollowers(of: index) + closeIfFailed(index.image)
    }

    private mutating func loseFollowers(of maker: StageIndex) -> [Effect] {
        lost.insert(maker)
        var effects: [Effect] = []
        for follower in followers.removeValue(forKey: maker) ?? [] {
            images[follower.image].hasFailed = true
            images[follower.image].underWay -= 1
            effects += closeIfFailed(follower.image)
        }
        return effects
    }

    /// The frontend could not expand the image.
    mutating func imageFailed(_ image: Int, _ message: String) -> [Effect] {
        images[image].pending -= 1
        let text = images[image].target.error(message)
        guard request.keepsGoing else { return fail(text) }
        if failure == nil { failure = text }
        images[image].hasFailed = true
        return [.report(.warning(text))] + closeIfFailed(image)
    }

    /// An image of which something failed is over when all that does not depend on that is done.
    mutating func closeIfFailed(_ image: Int) -> [Effect] {
        guard images[image].hasFailed, images[image].phase == .building, images[image].underWay == 0,
            images[image].pending == 0
        else { return [] }
        return close(image)
    }
}

// MARK: Jobs that end without a result

extension BuildMachine {
    /// The rest of its shard is not begun: the scheduler gives it to somebody again, or to nobody.
    mutating func jobFailed(_ job: Job, _ message: String, _ end: JobEnd) -> [Effect] {
        let end = outdated.contains(job) ? .stopped : end
        guard drop(job) else { return [] }
        let title = title(of: job.vertex)
        switch end {
        case .lacksCache(let reports): return lackedCache(job, message, reports)
        case .stopped: return [.report(.stageStopped(title))] + finished(job, .stopped)
        case .returned:
            troubles[job.vertex] = message
            return [.report(.stageStopped(title))] + schedule(.returned(Self.build, job.node, job.attempt))
        case .refused:
            // Until it is heard of again the node gets nothing more: it would refuse that, too.
            troubles[job.vertex] = message
            return [.report(.stageStopped(title))] + schedule(.nodeLeft(job.node, .draining))
                + schedule(.returned(Self.build, job.node, job.attempt))
                // That takes back what had not begun; what had is tried again.
                + finished(job, .failed(retryable: true))
        case .missed(let layer): return missed(layer, job, message)
        case .outOfMemory(let bytes) where scheduler.requireMemory(above: bytes, for: job.vertex, of: Self.build):
            troubles[job.vertex] = message
            let text = "\(title) ran out of memory on \(nodeNames[job.node] ?? "a node"): retrying on a larger node"
            return [.report(.stageStopped(title)), .report(.warning(text))] + finished(job, .failed(retryable: true))
        case .retryable:
            troubles[job.vertex] = message
            let place = nodeNames[job.node].map { $0.isEmpty ? "" : " on \($0)" } ?? ""
            return [.report(.stageStopped(title)), .report(.warning("\(title)\(place): \(message)"))]
                + finished(job, .failed(retryable: true))
        case .failed, .outOfMemory:
            troubles[job.vertex] = message
            let effects = finished(job, .failed(retryable: false))
            // The end of the build may be among them.
            return untold(job, message) + effects
        }
    }

    /// What is to be said of a failure that is not the stage's: `gaveUp` has told of all others.
    private mutating func untold(_ job: Job, _ message: String) -> [Effect] {
        guard troubles[job.vertex] != nil else { return [] }
        let title = title(of: job.vertex)
        guard phase == .building else {
            if failure == nil { failure = request.failure(of: title, message) }
            return [.report(.stageFailed(title, message: message))]
        }
        let place = nodeNames[job.node] ?? "a node"
        return [
            .report(.stageStopped(title)),
            .report(.warning("\(title) failed on \(place), but is also running on another node: \(message)")),
        ]
    }

    /// False when the job has had its end.
    mutating func drop(_ job: Job) -> Bool {
        guard running.remove(job) != nil else { return false }
        outdated.remove(job)
        // A copy of it may go on.
        if !running.contains(where: { $0.vertex == job.vertex }) { places.remove(user: job.vertex) }
        if let next = upNext.removeValue(forKey: job) { _ = drop(next) }
        return true
    }

    /// No try of the vertex succeeded: a failure that was told already, or the last of several tries.
    mutating func gaveUp(_ vertex: Scheduler.StageIndex) -> [Effect] {
        guard let message = troubles.removeValue(forKey: vertex) else { return [] }
        if !request.keepsGoing { phase = .stopping }
        if failure == nil { failure = request.failure(of: title(of: vertex), message) }
        return [.report(.stageFailed(title(of: vertex), message: message))]
    }
}
