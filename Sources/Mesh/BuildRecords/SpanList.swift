// The attempts of one stage, from its events.
import Reports
import Stages

struct SpanList {
    private static let countMax = 16

    private(set) var spans: [StageSpan] = []
    /// An attempt that has a node and has not started, and since when it is ready.
    private var assigned: (assignment: StageAssignment, readyAt: Int)?
    /// A node may begin the next stage of a shard before the coordinator has assigned it.
    private var lacksAssignment = false

    mutating func step(_ event: BuildEvent, at now: Int) {
        switch event {
        case .assigned(_, let assignment) where assignment.kind != .publish && lacksAssignment:
            describeLast(assignment)
        case .assigned(_, let assignment):
            close(.interrupted, at: now)
            assigned = (assignment, assigned?.readyAt ?? readyTime(of: assignment, at: now))
            if assignment.kind == .publish { open(at: now) }
        case .stageStarted:
            close(.interrupted, at: now)
            open(at: now)
        case .stageRan, .stagePublished, .stepRemembered, .stageFailed:
            // It got its result without starting, as a late cache hit does; other stages have waited for it all the same.
            if assigned != nil { open(at: now) }
            // Events do not say which of two copies was stopped. A result shows that it was not the only one.
            if spans.last?.outcome == .interrupted { spans[spans.count - 1].outcome = .open }
            if case .stageFailed = event { close(.failed, at: now) } else { close(.succeeded, at: now) }
        case .stageStopped: close(.interrupted, at: now)
        default: break
        }
    }

    /// The solver's queue time includes an attempt that was lost with its node.
    func readyTime(of assignment: StageAssignment, at now: Int) -> Int {
        max(now - assignment.queueTime.milliseconds, spans.last?.end ?? 0)
    }

    private mutating func open(at now: Int) {
        spans =
            spans.suffix(Self.countMax - 1) + [StageSpan(start: now, wait: max(0, now - (assigned?.readyAt ?? now)))]
        if let (assignment, _) = assigned.take() { describeLast(assignment) } else { lacksAssignment = true }
    }

    private mutating func describeLast(_ assignment: StageAssignment) {
        lacksAssignment = false
        guard var span = spans.popLast() else { return }
        (span.isPublication, span.node) = (assignment.kind == .publish, assignment.nodeName)
        if let predecessor = assignment.predecessor {
            (span.predecessor, span.followsPublication) = (predecessor.title.description, predecessor.isPublication)
        }
        spans.append(span)
    }

    private mutating func close(_ outcome: StageSpan.Outcome, at now: Int) {
        guard let last = spans.indices.last, spans[last].outcome == .open else { return }
        (spans[last].outcome, spans[last].end) = (outcome, now)
    }
}
