// What the steps of one process may take of the host's memory together: a control group above those of the steps.
import Glibc
import Linux

package struct StepsGroup: Sendable {
    /// Of its folder below weft's, in each tree: the state root's, which no other process has.
    let name: String

    /// Made before the first step, and removed after the last. Throws `SandboxError.host` where the host's control groups
    /// can't hold the limit.
    ///
    /// - Parameters:
    ///   - stateRoot: that of `RunRequest`.
    ///   - memory: bytes, without swap.
    package init(stateRoot: String, memory: Int64) throws {
        name = Self.name(of: stateRoot)
        do {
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

    static func name(of stateRoot: String) -> String {
        stateRoot.split(separator: "/").last.map(String.init) ?? "steps"
    }

    /// Leaves groups alone that a step still uses: `Runtime.reap` ends those.
    package func remove() { Self.remove(name) }

    /// Names of the groups of steps in it.
    static func members(of name: String) -> Set<String> {
        Set(Cgroup(leftBehind: name).members + LegacyGroups.members(of: name))
    }

    static func remove(_ name: String) {
        Cgroup(leftBehind: name).remove()
        LegacyGroups.remove(id: name)
    }
}
