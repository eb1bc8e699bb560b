// Below which cgroup the steps of a weft process run, in each tree: its own where the host allows, else the root.
import CLinux
import Glibc
import Linux

// Safety: paths and names are passed to system calls for the length of the call only.

struct CgroupParents: Sendable {
    /// Stands for the v2 tree among the names of v1 controllers.
    static let unified = ""
    /// Where the processes of a v2 group go, so that it can pass controllers on.
    static let leaf = "/init"

    /// The groups of this process when it first looked.
    static let ownPaths = paths(in: Cgroup.text("/proc/self/cgroup") ?? "")

    /// Only for a process that runs steps: on cgroup v2 the first use may move processes to `leaf`.
    static let own: CgroupParents = {
        guard Rootless.current?.root != .user else { return CgroupParents(paths: [:]) }
        var paths = ownPaths.filter {
            LegacyGroups.areUsable && LegacyGroups.used.contains($0.key) && !$0.value.isEmpty
        }
        paths[unified] = claimUnified()
        return CgroupParents(paths: paths)
    }()

    /// False where this process can create no cgroup: in a user namespace without a delegated one.
    static let isWritable: Bool = {
        guard UserNamespace.isActive else { return true }
        let parent = own.parent(in: unified)
        return !parent.isEmpty || !Rootless.isActive && isWritable(Cgroup.root)
    }()

    private static func isWritable(_ path: String) -> Bool { unsafe access(path, W_OK) == 0 }

    /// By controller; absent for the root.
    private let paths: [String: String]

    /// "" for the root.
    func parent(in tree: String) -> String { paths[tree] ?? "" }

    /// Below another group than the root there is no shared `weft` directory: left behind, it would keep the owner of that
    /// group from removing it.
    func path(of id: String, in tree: String) -> String { paths[tree].map { "\($0)/weft.\(id)" } ?? "/weft/\(id)" }

    /// Parses /proc/PID/cgroup. The root is "", and so is a group outside the cgroup namespace.
    static func paths(in text: String) -> [String: String] {
        var found: [String: String] = [:]
        for line in text.split(separator: "\n") {
            let parts = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard parts.count == 3 else { continue }
            let path = parts[2] == "/" || parts[2].hasPrefix("/..") ? "" : String(parts[2])
            for name in parts[1].split(separator: ",", omittingEmptySubsequences: false) { found[String(name)] = path }
        }
        return found
    }

    // MARK: For the process that cleans up, which may run in another cgroup

    private static let recordName = "/cgroups"

    /// Before the first group is created. A symbolic link appears with its text or not at all.
    func record(in stateRoot: String) throws {
        guard !paths.isEmpty else { return }
        let name = try FileName(stateRoot + Self.recordName)
        let text = try FileName(paths.map { "0:\($0.key):\($0.value)\n" }.joined())
        try Kernel.ensureDirectory(stateRoot)
        do { try Kernel.makeSymbolicLink(name, at: Kernel.workingDirectory, to: text) } catch {
            if error.code != EEXIST { throw error }
        }
    }

    /// A process whose groups are below the root writes no record.
    static func recorded(in stateRoot: String) -> CgroupParents {
        let text = try? Kernel.readLink(FileName(stateRoot + recordName), at: Kernel.workingDirectory).text
        return CgroupParents(paths: paths(in: text ?? ""))
    }

    // MARK: cgroup v2

    private static func unifiedGroup(of paths: [String: String]) -> String? {
        paths[unified].map { $0.hasSuffix(leaf) ? String($0.dropLast(leaf.count)) : $0 }
    }

    /// Fails without the memory controller, so also on hybrid hosts, whose limits are in the v1 trees.
    private static func claimUnified() -> String? {
        guard let group = unifiedGroup(of: ownPaths), !group.isEmpty, mayManage(group) else { return nil }
        return (try? Cgroup.share("memory", below: group)) == nil ? nil : group
    }

    /// A group that passes controllers on accepts no more processes, which its manager may not expect. systemd says which
    /// groups are delegated. Without it, weft takes that of a container, one whose limits steps would otherwise escape,
    /// and one that was given to a rootless user.
    private static func mayManage(_ group: String) -> Bool {
        guard isWritable(Cgroup.root + group) else { return false }
        guard unsafe access("/run/systemd/system", F_OK) == 0 else {
            return Rootless.isActive || CgroupLimits.own.memory != nil || CgroupLimits.own.cores != nil
                || unifiedGroup(of: paths(in: Cgroup.text("/proc/1/cgroup") ?? "")) == group
        }
        // Older versions of systemd set no attribute; weft's own unit has Delegate=yes.
        if group.hasSuffix("/weft-node.service") { return true }
        guard let directory = try? Handle.open(path: Cgroup.root + group) else { return false }
        defer { withExtendedLifetime(directory) {} }
        return ["trusted.delegate", "user.delegate"].contains { (name: String) in
            unsafe linux_fgetxattr(directory.raw, name, nil, 0) > 0
        }
    }
}
