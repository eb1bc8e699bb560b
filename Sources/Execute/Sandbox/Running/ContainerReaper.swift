// Ending what a killed weft left running.
import Glibc
import Linux

extension Runtime {
    /// Containers of one state root that are looked at.
    private static let containersMax = 10_000
    /// How long a killed container may take to be gone.
    private static let reapLimit = Duration.seconds(10)

    /// Ends every container listed in `stateRoot`, which belonged to a process that is dead or at its end, and removes
    /// `stateRoot`. The caller holds that process's lock, so that nobody starts there. Gives the ids of what was ended.
    package static func reap(stateRoot: String, searchPath: String? = nil) throws -> [String] {
        let (shared, parents) = (StepsGroup.name(of: stateRoot), CgroupParents.recorded(in: stateRoot))
        defer { StepsGroup.remove(shared, below: parents) }
        let ended = try endContainers(in: stateRoot, shared, parents, searchPath)
        // Of a step that ended without its weft the runtime keeps nothing, and its groups stay.
        for id in StepsGroup.members(of: shared, below: parents) { try endGroup(shared + "/" + id, parents) }
        return ended
    }

    private static func endContainers(
        in stateRoot: String, _ shared: String, _ parents: CgroupParents, _ searchPath: String?
    ) throws -> [String] {
        guard try Kernel.status(try FileName(stateRoot), at: Kernel.workingDirectory) != nil else { return [] }
        var ended: [String] = []
        for kind in Kind.allCases {
            let folder = stateRoot + "/" + kind.rawValue
            guard let directory = try? Kernel.openDirectory(try FileName(folder)) else { continue }
            // crun keeps a cache beside its containers, with a dot.
            let ids = try Kernel.names(in: directory).map(\.text).filter { !$0.hasPrefix(".") }
            let runtime = ids.isEmpty ? nil : try? probe(preferred: kind.rawValue, searchPath: searchPath)
            for id in ids.prefix(containersMax) {
                runtime?.reap(id, stateRoot: stateRoot)
                for group in [id, shared + "/" + id] { try endGroup(group, parents) }
                ended.append(id)
            }
        }
        try removeState(stateRoot)
        return ended
    }

    /// Sends SIGKILL to every container of `stateRoot`, and removes nothing.
    static func killContainers(in stateRoot: String) {
        let (shared, parents) = (StepsGroup.name(of: stateRoot), CgroupParents.recorded(in: stateRoot))
        Cgroup(leftBehind: shared, below: parents).kill()
        for kind in Kind.allCases {
            let names = try? Kernel.names(in: Kernel.openDirectory(FileName(stateRoot + "/" + kind.rawValue)))
            for id in (names ?? []).map(\.text).filter({ !$0.hasPrefix(".") }).prefix(containersMax) {
                // The runtime's own way serves kernels without `cgroup.kill`.
                guard ![id, shared + "/" + id].contains(where: { Cgroup(leftBehind: $0, below: parents).kill() }),
                    let runtime = try? probe(preferred: kind.rawValue)
                else { continue }
                _ = try? ChildProcess.run(runtime.command(stateRoot: stateRoot) + ["kill", id, "KILL"])
            }
        }
    }

    private func reap(_ id: String, stateRoot: String) {
        // Not as a system program: a rootless weft has no right to signal the users of another one's namespace, and its user
        // outside has.
        Rootless.giveToUser(stateDirectory(of: id, in: stateRoot), below: stateRoot)
        let kill = Command(command(stateRoot: stateRoot) + ["kill", id, "KILL"], environment: [], .ownGroup)
        _ = try? ChildProcess(kill, output: .null, errors: nil).watch(timeout: Self.reapLimit) { _, _ in }
        delete(id, stateRoot: stateRoot)
    }

    /// What the runtime's own state no longer told of still sits in its group.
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
