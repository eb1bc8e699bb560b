// How the limits of one step are held on this host: by the runtime in cgroup v2, or by weft in v1 trees.

/// Prepared before the step, asked and removed after it. What can't be enforced here is said and left out.
struct StepControl {
    private(set) var resources: [(String, JSON)] = []
    private(set) var groups: LegacyGroups
    /// The group above the container's own, whose counters outlive it; nil where v2 has nothing to count.
    let watched: Cgroup?
    /// The container's own group, for the runtime; empty where it gets none.
    let path: String
    private let limits: StepLimits

    private static var parent: String { CgroupParents.own.parent(in: CgroupParents.unified) }

    init(_ request: RunRequest, runtime: Runtime.Kind, warn: (String) -> Void) throws {
        limits = request.limits
        groups = LegacyGroups(id: request.group)
        let counts = limits.memory != nil || limits.processes != nil
        watched = counts && Cgroup.isUnified && CgroupParents.isWritable ? Cgroup(id: request.group) : nil
        path = CgroupParents.isWritable ? Cgroup(id: request.group).path + (watched == nil ? "" : "/step") : ""
        let hasLimits = counts || limits.processors != nil
        if hasLimits || !Self.parent.isEmpty { try CgroupParents.own.record(in: request.stateRoot) }
        guard hasLimits else { return }
        do {
            try hold(runtime, warn: warn)
        } catch {
            groups.remove()
            throw error
        }
        try watched?.prepareWatch()
    }

    private mutating func hold(_ runtime: Runtime.Kind, warn: (String) -> Void) throws {
        let seen = Cgroup.controllers()
        let legacy = LegacyGroups.controllers()
        for (controller, what) in limits.controllers {
            if seen.contains(controller), isShared(controller, what, warn) {
                resources.append((controller, limits.resource(controller)))
            } else if let names = legacy[controller] {
                let allowance = LegacyGroups.allowance[runtime] ?? 0
                try groups.hold(controller, with: names, limits.settings(controller, allowance: allowance))
            } else {
                warn(
                    "the step's limit of \(what) is not enforced: this host's cgroups have no \(controller) controller")
            }
        }
    }

    /// Where weft runs in a container, the tree may be one that it can't change.
    private func isShared(_ controller: String, _ what: String, _ warn: (String) -> Void) -> Bool {
        guard Cgroup.isUnified else { return true }
        do {
            try Cgroup.share(controller, below: Self.parent)
            return true
        } catch {
            warn("the step's limit of \(what) is not enforced: \(error)")
            return false
        }
    }

    /// The kernel killed something of the step for want of memory.
    var ranOutOfMemory: Bool {
        guard limits.memory != nil else { return false }
        return watched?.ranOutOfMemory == true || groups.count("oom_kill", in: "memory.oom_control", of: "memory") > 0
    }

    /// It was the limit of all steps together that was hit: the step itself may have been modest.
    func ranOutOfSharedMemory(wasAlone: Bool) -> Bool {
        guard let shared = limits.within, let own = limits.memory, ranOutOfMemory else { return false }
        // Its peak proves nothing here: the page cache may have filled the group before the others began.
        if !wasAlone, own >= shared.memory { return true }
        return watched?.reached(memory: own) != true && !groups.reachedOwnLimit
    }

    /// Runs the step while its memory is measured, and says whether it had the shared limit to itself.
    func measuring<Value>(_ step: () throws -> Value) -> (value: Result<Value, any Error>, wasAlone: Bool) {
        func measured() throws -> Value {
            guard let meter = limits.meter else { return try step() }
            let sample: @Sendable () -> Void = { [watched, groups] in
                meter.sample(max(watched?.residentMemory ?? 0, groups.residentMemory))
            }
            return try Polling.every(milliseconds: MemoryMeter.intervalMilliseconds, sample, during: step)
        }
        guard let shared = limits.within else { return (Result { try measured() }, true) }
        return shared.hosting { Result { try measured() } }
    }

    /// The step was refused a process or thread.
    var ranOutOfProcesses: Bool {
        guard let processes = limits.processes else { return false }
        return watched?.ranOutOfProcesses(processes) == true || groups.count("max", in: "pids.events", of: "pids") > 0
    }
}

extension StepLimits {
    /// The cgroup controllers that this process can use, in v2 or in a v1 tree.
    package static var hostControllers: Set<String> { Set(Cgroup.controllers() + LegacyGroups.controllers().keys) }

    /// CPU time is given out per tenth of a second, the kernel's default.
    private static let period: Int64 = 100_000

    private var quota: Int64 { max(1000, Int64((processors ?? 0) * Double(Self.period))) }

    /// What must be there for the limits that are set.
    fileprivate var controllers: [(controller: String, what: String)] {
        var list: [(String, String)] = []
        if memory != nil { list.append(("memory", "memory")) }
        if processes != nil { list.append(("pids", "processes")) }
        if processors != nil { list.append(("cpu", "processors")) }
        return list
    }

    /// A member of `linux.resources`.
    fileprivate func resource(_ controller: String) -> JSON {
        switch controller {
        case "memory": .object([("limit", .number(memory ?? 0)), ("swap", .number(memory ?? 0))])
        case "pids": .object([("limit", .number(processes ?? 0))])
        default: .object([("quota", .number(quota)), ("period", .number(Self.period))])
        }
    }

    /// Files of a v1 group, in the order in which they are written. Swap is counted only where the kernel was told to.
    fileprivate func settings(
        _ controller: String, allowance: Int64
    ) -> [(file: String, value: Int64, optional: Bool)] {
        switch controller {
        case "memory":
            [("memory.limit_in_bytes", memory ?? 0, false), ("memory.memsw.limit_in_bytes", memory ?? 0, true)]
        case "pids": [("pids.max", (processes ?? 0) + allowance, false)]
        default: [("cpu.cfs_period_us", Self.period, false), ("cpu.cfs_quota_us", quota, false)]
        }
    }
}
