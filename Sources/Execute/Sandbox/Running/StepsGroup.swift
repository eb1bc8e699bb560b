// What the steps of one process may take of the host's memory together: a control group above those of the steps.
import Glibc
import Linux
import Synchronization

package final class StepsGroup: Sendable {
    /// Of its folder below weft's, in each tree: the state root's, which no other process has.
    let name: String
    /// Bytes.
    let memory: Int64
    private let steps = Mutex((running: 0, started: 0))

    /// Made before the first step, and removed after the last. Throws `SandboxError.host` where the host's control groups
    /// can't hold the limit.
    ///
    /// - Parameters:
    ///   - stateRoot: that of `RunRequest`.
    ///   - memory: bytes, without swap.
    package init(stateRoot: String, memory: Int64) throws {
        name = Self.name(of: stateRoot)
        self.memory = memory
        do {
            try CgroupParents.own.record(in: stateRoot)
            if Cgroup.controllers().contains("memory"), Cgroup.isUnified {
                try Cgroup(id: name).hold(memory: memory)
            } else if let names = LegacyGroups.controllers()["memory"] {
                var groups = LegacyGroups(id: name)
                try groups.hold(
                    "memory", with: names,
                    [
                        // Of itself only since Linux 5.11.
                        ("memory.use_hierarchy", 1, true), ("memory.limit_in_bytes", memory, false),
                        ("memory.memsw.limit_in_bytes", memory, true),
                    ])
            } else {
                throw SandboxError.host("this host's cgroups have no memory controller")
            }
        } catch let error as SystemError {
            throw SandboxError.host("cannot create the cgroup that limits the total memory of all steps: \(error)")
        }
    }

    /// Runs a step, and says whether no other one was in the group meanwhile.
    func hosting<Value>(_ step: () -> Value) -> (value: Value, wasAlone: Bool) {
        let before = steps.withLock { steps in
            steps = (steps.running + 1, steps.started + 1)
            return steps
        }
        defer { steps.withLock { $0.running -= 1 } }
        let value = step()
        return (value, before.running == 1 && steps.withLock { $0.started } == before.started)
    }

    static func name(of stateRoot: String) -> String {
        stateRoot.split(separator: "/").last.map(String.init) ?? "steps"
    }

    /// Leaves groups alone that a step still uses: `ContainerReaper.reap` ends those.
    package func remove() { Self.remove(name, below: .own) }

    /// Names of the groups of steps in it.
    static func members(of name: String, below parents: CgroupParents) -> Set<String> {
        Set(Cgroup(leftBehind: name, below: parents).members + LegacyGroups.members(of: name, below: parents))
    }

    static func remove(_ name: String, below parents: CgroupParents) {
        Cgroup(leftBehind: name, below: parents).remove()
        LegacyGroups.remove(id: name, below: parents)
    }
}
