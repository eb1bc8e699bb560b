// The attempts of one stage, from its events.
import Reports
import Stages

struct SpanList {
    private static let countMax = 16

    private(set) var spans: [StageSpan] = []
    /// An attempt that has a node and has not started, and since when it is ready.
    private var assigned: (assignment: StageAssignment, readyAt: Int)?
    /// A node may begin the next stage of a shard before the coordinator assigns it, which it never does if a copy of
    /// that shard was faster.
    private var unassignedStart: Int?

    private var isOpen: Bool { spans.last?.outcome == .open }

    mutating func step(_ event: BuildEvent, at now: Int) {
        switch event {
        case .assigned(_, let assignment):
            let start = unassignedStart.take()
            assigned = (assignment, assigned?.readyAt ?? readyTime(of: assignment, at: now))
            if assignment.kind == .publish { open(at: now) } else if let start { open(at: start) }
        case .stageStarted: if assigned != nil { open(at: now) } else if !isOpen { unassignedStart = now }
        case .stageRan, .stagePublished, .imageAssembled, .stepRemembered: finish(.succeeded, at: now)
        case .stageFailed: finish(.failed, at: now)
        case .stageStopped: if isOpen { close(.interrupted, at: now) }
        default: break
        }
    }

    /// The solver's queue time includes an attempt that was lost with its node.
    func readyTime(of assignment: StageAssignment, at now: Int) -> Int {
        max(now - assignment.queueTime.milliseconds, spans.last?.end ?? 0)
    }

    private mutating func open(at now: Int) {
        guard let (assignment, readyAt) = assigned.take() else { return }
        if isOpen { close(.interrupted, at: now) }
        let span = StageSpan(
            isPublication: assignment.kind == .publish, node: assignment.nodeName, start: now,
            wait: max(0, now - readyAt),
            predecessor: assignment.predecessor?.title.description ?? "",
            followsPublication: assignment.predecessor?.isPublication ?? false)
        spans = spans.suffix(Self.countMax - 1) + [span]
    }

    private mutating func finish(_ outcome: StageSpan.Outcome, at now: Int) {
        // A late cache hit never starts; other stages have waited for it all the same.
        if !isOpen { open(at: now) }
        assigned = nil
        unassignedStart = nil
        // Events do not say which of two copies was stopped. A result shows that it was not the only one.
        if isOpen || spans.last?.outcome == .interrupted { close(outcome, at: now) }
    }

    private mutating func close(_ outcome: StageSpan.Outcome, at now: Int) {
        spans[spans.count - 1].outcome = outcome
        spans[spans.count - 1].end = now
    }
}
