// Ends the containers that a killed weft left running.
import Glibc
import Linux

/// `ContainerReaper` ends the containers of a state root whose weft process is gone. It finds them both in the runtimes'
/// state and in the cgroups, since either may outlive the other.
package enum ContainerReaper {
    /// At most this many containers of one state root are examined.
    private static let containersMax = 10_000
    /// A killed container must be gone within this time.
    private static let reapLimit = Duration.seconds(10)

    /// Ends every container listed in `stateRoot`, which belonged to a process that is dead or at its end, and removes
    /// `stateRoot`. The caller holds that process's lock, so that nobody starts there. Returns the IDs of the containers.
    package static func reap(stateRoot: String, searchPath: String? = nil) throws -> [String] {
        let shared = StepsGroup.name(of: stateRoot)
        let parents = CgroupParents.recorded(in: stateRoot)
        defer { StepsGroup.remove(shared, below: parents) }
        let ended = try endContainers(in: stateRoot, shared, parents, searchPath)
        // The runtime keeps no state for a step that ended after its weft, but the cgroups stay.
        for id in StepsGroup.members(of: shared, below: parents) { try endGroup(shared + "/" + id, parents) }
        return ended
    }

    private static func endContainers(
        in stateRoot: String, _ shared: String, _ parents: CgroupParents, _ searchPath: String?
    ) throws -> [String] {
        guard try Kernel.status(try FileName(stateRoot), at: Kernel.workingDirectory) != nil else { return [] }
        var ended: [String] = []
        for kind in Runtime.Kind.allCases {
            let folder = stateRoot + "/" + kind.rawValue
            guard let directory = try? Kernel.openDirectory(try FileName(folder)) else { continue }
            // crun keeps a cache beside its containers, with a dot.
            let ids = try Kernel.names(in: directory).map(\.text).filter { !$0.hasPrefix(".") }
            let runtime = ids.isEmpty ? nil : try? Runtime.probe(preferred: kind.rawValue, searchPath: searchPath)
            for id in ids.prefix(containersMax) {
                if let runtime { end(id, with: runtime, stateRoot: stateRoot) }
                for group in [id, shared + "/" + id] { try endGroup(group, parents) }
                ended.append(id)
            }
        }
        try Runtime.removeState(stateRoot)
        return ended
    }

    /// Sends SIGKILL to every container of `stateRoot`, and removes nothing.
    static func killContainers(in stateRoot: String) {
        let shared = StepsGroup.name(of: stateRoot)
        let parents = CgroupParents.recorded(in: stateRoot)
        Cgroup(leftBehind: shared, below: parents).kill()
        for kind in Runtime.Kind.allCases {
            let names = try? Kernel.names(in: Kernel.openDirectory(FileName(stateRoot + "/" + kind.rawValue)))
            for id in (names ?? []).map(\.text).filter({ !$0.hasPrefix(".") }).prefix(containersMax) {
                // The runtime's own way serves kernels without `cgroup.kill`.
                guard ![id, shared + "/" + id].contains(where: { Cgroup(leftBehind: $0, below: parents).kill() }),
                    let runtime = try? Runtime.probe(preferred: kind.rawValue)
                else { continue }
                _ = try? ChildProcess.run(runtime.command(stateRoot: stateRoot) + ["kill", id, "KILL"])
            }
        }
    }

    private static func end(_ id: String, with runtime: Runtime, stateRoot: String) {
        // Not as a system program: a rootless weft has no right to signal the users of another one's namespace, and its user
        // outside has.
        Rootless.giveToUser(runtime.stateDirectory(of: id, in: stateRoot), below: stateRoot)
        let kill = Command(runtime.command(stateRoot: stateRoot) + ["kill", id, "KILL"], environment: [], .ownGroup)
        _ = try? ChildProcess(kill, output: .null, errors: nil).watch(timeout: reapLimit) { _, _ in }
        runtime.delete(id, stateRoot: stateRoot)
    }

    /// Processes that the runtime's state no longer lists are still in their cgroup.
    private static func endGroup(_ id: String, _ parents: CgroupParents) throws {
        defer { LegacyGroups.remove(id: id, below: parents) }
        let group = Cgroup(leftBehind: id, below: parents)
        let clock = ContinuousClock()
        let deadline = clock.now.advanced(by: reapLimit)
        while group.exists {
            if !group.kill() { group.killListed() }
            group.remove()
            if !group.exists { return }
            guard clock.now < deadline else {
                throw SandboxError.host(
                    "cannot kill the container \(id) left by an earlier weft process: see \(group.folder)")
            }
            usleep(5000)
        }
    }
}
