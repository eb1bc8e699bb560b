// Keeps a retry away from the nodes on which the stage has failed.

extension Scheduler {
    /// After so many failures a stage waits for a busy node that it has not tried. One failure may be a lost connection,
    /// which is not worth that wait.
    static let failuresBeforeWaiting = 2

    /// Notes failures that use none of the stage's attempts. Call it before the stage is added or queued again.
    package mutating func noteFailures(of stage: StageIndex, in id: BuildID, on failed: [NodeID]) {
        guard let build = buildSlots[id] else { return }
        for node in failed.compactMap({ nodeSlots[$0] }) {
            builds[build].setbacks[stage.raw, default: .init(node: node)].noteFailure(on: node)
        }
    }

    /// `closed` and the nodes to keep the stage from; nil when it now waits for a slot on an untried node.
    mutating func closedNodes(toRetry stage: Int, of build: Int, beside closed: NodeBits) -> NodeBits? {
        guard let setback = builds[build].setbacks[Int32(stage)], setback.failures > 0 else { return closed }
        let avoided = closed.union(setback.failedNodes)
        if openNodes[SlotClass.run.index].first(from: 0, notIn: avoided) != nil { return avoided }
        guard setback.failures >= Self.failuresBeforeWaiting else { return closed }
        for node in workers where !setback.failedNodes.contains(node) && mayRun(stage, of: build, on: node) {
            builds[build].retryWaiters.append(stage)
            hasRetryWaiters = true
            return nil
        }
        return closed
    }

    /// Waiters are rare, so each event queues all of them again.
    mutating func wakeRetryWaiters() {
        hasRetryWaiters = false
        for build in activeBuilds {
            for stage in builds[build].retryWaiters where builds[build].stopping == nil { builds[build].push(stage) }
            builds[build].retryWaiters = []
        }
    }
}
