// How long each vertex of a build was ready before it got a node.
import Scheduling

struct QueueTimes: Sendable {
    /// By vertex, when it was added or its last attempt ended.
    private var changes: [Int64] = []

    mutating func note(_ event: Scheduler.Event, next: Scheduler.StageIndex, at now: Scheduler.Moment) {
        changes += repeatElement(now.nanoseconds, count: Int(next.raw) - changes.count)
        if case .finished(_, let vertex, _, _, _) = event { changes[Int(vertex.raw)] = now.nanoseconds }
    }

    func wait(of vertex: Scheduler.StageIndex, after parents: [Scheduler.StageIndex], at now: Scheduler.Moment)
        -> Duration
    {
        .nanoseconds(now.nanoseconds - parents.reduce(changes[Int(vertex.raw)]) { max($0, changes[Int($1.raw)]) })
    }
}
