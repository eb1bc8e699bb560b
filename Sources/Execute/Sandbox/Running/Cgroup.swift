// The control group of one run: its limits, its end, and whether its memory ran out.
import Glibc
import Linux

// Safety: paths are passed to access(2) for the length of the call only.

/// cgroup v2 at /sys/fs/cgroup, where `CgroupParents` says. Of v1 trees there only the runtime knows the groups.
struct Cgroup {
    static let root = "/sys/fs/cgroup"
    /// Bytes of a control file that are read.
    private static let fileBytesMax = 64 << 10

    /// Path below the cgroup root.
    let path: String
    /// The same group on this host.
    let folder: String

    /// The existing group that weft's are below.
    private let parent: String

    init(id: String) { self.init(id, .own, in: Self.root) }

    /// One that may be looked for before `HostMounts.prepareForRuntime`: hybrid hosts have the v2 tree below the v1 trees.
    init(leftBehind id: String, below parents: CgroupParents) {
        self.init(id, parents, in: HostMounts.needsPlainCgroup ? Self.root + "/unified" : Self.root)
    }

    private init(_ id: String, _ parents: CgroupParents, in root: String) {
        path = parents.path(of: id, in: CgroupParents.unified)
        parent = parents.parent(in: CgroupParents.unified)
        folder = root + path
    }

    var exists: Bool { unsafe access(folder, F_OK) == 0 }

    static var isUnified: Bool { unsafe access(root + "/cgroup.controllers", F_OK) == 0 }

    /// Controllers that the runtime sees and uses itself.
    static func controllers() -> [String] {
        guard CgroupParents.isWritable else { return [] }
        // A user has only those that were delegated.
        let group = Rootless.isActive ? CgroupParents.own.parent(in: CgroupParents.unified) : ""
        if let text = text(root + group + "/cgroup.controllers") {
            return text.split { $0 == " " || $0 == "\n" }.map(String.init)
        }
        return ["memory", "pids", "cpu"].filter { unsafe access(root + "/" + $0, F_OK) == 0 }
    }

    /// Ends every process in the group at once (kernel 5.14); false when there is no such group or file.
    @discardableResult
    func kill() -> Bool {
        guard let name = try? FileName(folder + "/cgroup.kill"), let file = try? Kernel.open(name, flags: O_WRONLY)
        else {
            return false
        }
        return (try? Kernel.writeAll([UInt8(ascii: "1")], to: file)) != nil
    }

    /// Kills the processes that the group and its container's group have now, for kernels without `cgroup.kill`.
    func killListed() {
        for path in [folder + "/step", folder] {
            let listed = Self.text(path + "/cgroup.procs")?.split(separator: "\n").compactMap { Int32($0) } ?? []
            // A process outside this PID namespace is listed as 0, which kill(2) takes for the caller's group.
            for process in listed where process > 0 { Glibc.kill(process, SIGKILL) }
        }
    }

    /// A group above the container's own, which the runtime removes: its counters outlive the container.
    func prepareWatch() throws { for folder in folders { try Kernel.ensureDirectory(folder, mode: 0o755) } }

    /// The group's folder and those above it, up to its parent.
    private var folders: [String] {
        let parts = [Self.root + parent] + path.dropFirst(parent.count).split(separator: "/").map(String.init)
        return parts.indices.dropFirst().map { parts[...$0].joined(separator: "/") }
    }

    /// Makes the group with a limit of memory for all below it.
    func hold(memory: Int64) throws {
        try Self.share("memory", below: parent)
        for (above, folder) in zip([Self.root + parent] + folders, folders) {
            try Self.write("+memory", to: above + "/cgroup.subtree_control")
            try Kernel.ensureDirectory(folder, mode: 0o755)
        }
        try Self.write("\(memory)", to: folder + "/memory.max")
        // Absent where the kernel counts no swap.
        try? Self.write("0", to: folder + "/memory.swap.max")
    }

    /// Times that processes are moved out of a parent: others may start meanwhile.
    private static let shareTriesMax = 3

    /// Lets groups below `parent` have a controller. That of a service or container holds processes, and can't share while it
    /// does (cgroups(7), "no internal processes"): they go into a group of their own, as Docker's dind script has it.
    static func share(_ controller: String, below parent: String) throws {
        let root = Self.root + parent
        for left in (0..<shareTriesMax).reversed() {
            do {
                return try write("+" + controller, to: root + "/cgroup.subtree_control")
            } catch let error as SystemError where error.code == EBUSY && left > 0 {
                try Kernel.ensureDirectory(root + CgroupParents.leaf, mode: 0o755)
                let processes = text(root + "/cgroup.procs")?.split(separator: "\n") ?? []
                // Some have ended since.
                for process in processes {
                    try? write(String(process), to: root + CgroupParents.leaf + "/cgroup.procs")
                }
            }
        }
    }

    private static func write(_ text: String, to path: String) throws {
        try Kernel.writeAll(Array(text.utf8), to: Kernel.open(try FileName(path), flags: O_WRONLY))
    }

    /// True when the kernel killed something in the group for want of memory.
    var ranOutOfMemory: Bool { events("oom_kill") > 0 }

    /// True when the group's own limit was hit, and not one above it. Where both are the same, the one above is hit first.
    func reached(memory limit: Int64) -> Bool {
        events("oom") > 0 || number("memory.peak").map { Self.isAtLimit($0, limit) } ?? false
    }

    /// The kernel charges in batches, and a group above also holds kernel memory of steps that have ended.
    static func isAtLimit(_ peak: Int64, _ limit: Int64) -> Bool { peak + max(1 << 20, limit / 16) >= limit }

    /// Bytes that the kernel cannot reclaim without swap.
    var residentMemory: Int64 {
        let text = Self.text(folder + "/memory.stat") ?? ""
        return Int64(Self.count("anon", in: text) + Self.count("shmem", in: text))
    }

    /// Nil where the kernel has no such file.
    private func number(_ file: String) -> Int64? {
        Self.text("\(folder)/\(file)").flatMap { Int64($0.filter(\.isNumber)) }
    }

    private func events(_ key: String) -> Int {
        Self.text(folder + "/memory.events").map { Self.count(key, in: $0) } ?? 0
    }

    /// True when a process or thread more was refused to the group. Linux 6.1 to 6.8 count that in the container's own group,
    /// which is gone: there the most that it had at once tells.
    func ranOutOfProcesses(_ limit: Int64) -> Bool {
        let files = ["/pids.events", "/step/pids.events"]
        return files.contains { Self.text(folder + $0).map { Self.count("max", in: $0) > 0 } ?? false }
            || number("pids.peak").map { $0 >= limit } ?? false
    }

    /// The number after `key` in a control file of such lines. It compares bytes, as every running step is polled.
    static func count(_ key: String, in text: String) -> Int {
        let prefix = Array((key + " ").utf8)
        let line = Array(text.utf8).split(separator: UInt8(ascii: "\n")).first { $0.starts(with: prefix) }
        return line.flatMap { Int(String(decoding: $0.dropFirst(prefix.count), as: UTF8.self)) } ?? 0
    }

    /// Names of the groups below it.
    var members: [String] {
        guard let name = try? FileName(folder), let group = try? Kernel.openDirectory(name) else { return [] }
        return Self.groups(in: group)
    }

    static func groups(in group: Handle) -> [String] {
        let names = (try? Kernel.names(in: group)) ?? []
        return names.filter { (try? Kernel.status($0, at: group))?.kind == .directory }.map(\.text)
    }

    /// Removes the group and the container's below it; busy ones are left to the next try.
    func remove() {
        for path in [folder + "/step", folder] {
            if let name = try? FileName(path) { try? Kernel.remove(name, at: Kernel.workingDirectory, directory: true) }
        }
    }

    static func text(_ path: String) -> String? {
        guard let name = try? FileName(path), let file = try? Kernel.open(name, flags: O_RDONLY),
            let bytes = try? Kernel.readAll(file, limit: fileBytesMax)
        else { return nil }
        return String(decoding: bytes, as: UTF8.self)
    }
}
