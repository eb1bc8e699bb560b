// Measures a build's slot time and the bytes that it builds, from its events.
import MeshProtocol
import Reports
import Scheduling
import Stages

/// Times are milliseconds since the start of the build.
struct UsageMeter {
    private struct Attempt {
        let start: Int
        let isOnNode: Bool

        func slotTime(until now: Int) -> Int { isOnNode ? max(0, now - start) : 0 }
    }

    /// A slow step runs on two nodes at once, so it can have several attempts.
    private struct Step {
        /// For each attempt that is assigned and has not started, whether it is on a node.
        var assigned: [Bool] = []
        var running: [Attempt] = []
        /// A node may begin the next step of a shard before the coordinator assigns it.
        var unassignedStart: Int?
    }

    /// By title, the steps that have no result yet.
    private var steps: [String: Step] = [:]
    private var endedSlotTime = 0
    private var builtBytes: Int64 = 0

    mutating func step(_ event: BuildEvent, at now: Int) {
        switch event {
        case .assigned(let title, let assignment) where assignment.kind != .publish:
            assign(title.description, isOnNode: !assignment.nodeName.isEmpty)
        case .stageStarted(let title): start(title.description, at: now)
        case .stageStopped(let title): stopOneAttempt(of: title.description, at: now)
        case .stageRan(let title, _, let byteCount):
            builtBytes = builtBytes.clampedSum(byteCount ?? 0)
            endAllAttempts(of: title.description, at: now)
        case .stepRemembered(let title), .stageFailed(let title, _): endAllAttempts(of: title.description, at: now)
        default: break
        }
    }

    /// Attempts that still run count until `now`: a cancelled or lost build may never report their end.
    func write(to counts: inout BuildCounts, at now: Int) {
        var slotTime = endedSlotTime
        for attempt in steps.values.flatMap(\.running) { slotTime += attempt.slotTime(until: now) }
        counts.slotMilliseconds = UInt64(clamping: slotTime)
        counts.builtBytes = UInt64(clamping: builtBytes)
        counts.hasUsage = true
    }

    private mutating func assign(_ name: String, isOnNode: Bool) {
        var step = steps[name] ?? Step()
        if let start = step.unassignedStart.take() {
            step.running.append(Attempt(start: start, isOnNode: isOnNode))
        } else {
            step.assigned.append(isOnNode)
        }
        steps[name] = step
    }

    /// A node repeats the start of a running step after a reconnect.
    private mutating func start(_ name: String, at now: Int) {
        var step = steps[name] ?? Step()
        if let isOnNode = step.assigned.popLast() {
            step.running.append(Attempt(start: now, isOnNode: isOnNode))
        } else if step.running.isEmpty {
            step.unassignedStart = now
        }
        steps[name] = step
    }

    /// The event does not say which attempt was stopped, so it is taken to be the newest.
    private mutating func stopOneAttempt(of name: String, at now: Int) {
        guard var step = steps[name] else { return }
        step.unassignedStart = nil
        if step.assigned.popLast() == nil, let attempt = step.running.popLast() {
            endedSlotTime += attempt.slotTime(until: now)
        }
        steps[name] = step
    }

    private mutating func endAllAttempts(of name: String, at now: Int) {
        guard let step = steps.removeValue(forKey: name) else { return }
        for attempt in step.running { endedSlotTime += attempt.slotTime(until: now) }
    }
}
