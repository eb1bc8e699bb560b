// When each vertex of a build became ready, and which other vertex it had waited for.
import Scheduling

struct QueueTimes: Sendable {
    private struct Times {
        /// The number of vertices that had finished when it was added.
        let addedAfter: Int
        /// Its place in the order of finishing, from 1.
        var finishedAs = 0
        /// When it was added or its last attempt ended.
        var changed: Int64
    }

    private var times: [Times] = []
    private var finishedCount = 0
    /// By image, in the order of finishing.
    private var finished: [Int: [(place: Int, vertex: Scheduler.StageIndex)]] = [:]

    mutating func note(_ event: Scheduler.Event, next: Scheduler.StageIndex, at now: Scheduler.Moment) {
        times += repeatElement(
            Times(addedAfter: finishedCount, changed: now.nanoseconds), count: Int(next.raw) - times.count)
        if case .finished(_, let vertex, _, _, _) = event { times[Int(vertex.raw)].changed = now.nanoseconds }
    }

    /// Before anything follows from its result.
    mutating func noteResult(of vertex: Scheduler.StageIndex, in image: Int) {
        finishedCount += 1
        times[Int(vertex.raw)].finishedAs = finishedCount
        finished[image, default: []].append((finishedCount, vertex))
    }

    func wait(of vertex: Scheduler.StageIndex, after parents: [Scheduler.StageIndex], at now: Scheduler.Moment)
        -> Duration
    {
        let ready = parents.reduce(times[Int(vertex.raw)].changed) { max($0, times[Int($1.raw)].changed) }
        return .nanoseconds(now.nanoseconds - ready)
    }

    /// The parent that finished last. A vertex that was added after that had waited to be planned: for the last result of
    /// its own image or of one that it needs.
    func predecessor(of vertex: Scheduler.StageIndex, parents: [Scheduler.StageIndex], image: Int, needs: [Int])
        -> Scheduler.StageIndex?
    {
        let added = times[Int(vertex.raw)].addedAfter
        let parent = parents.max { times[Int($0.raw)].finishedAs < times[Int($1.raw)].finishedAs }
        if let parent, times[Int(parent.raw)].finishedAs > added { return parent }
        return (needs + [image]).compactMap { last(of: $0, until: added) }.max { $0.place < $1.place }?.vertex ?? parent
    }

    private func last(of image: Int, until place: Int) -> (place: Int, vertex: Scheduler.StageIndex)? {
        let all = finished[image] ?? []
        var low = 0
        var high = all.count
        while low < high {
            let middle = (low + high) / 2
            if all[middle].place <= place { low = middle + 1 } else { high = middle }
        }
        return all[..<low].last
    }
}
