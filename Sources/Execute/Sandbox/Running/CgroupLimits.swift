// The limits of the cgroup that this process runs in: /proc/meminfo and the processor count show those of the host.

package struct CgroupLimits: Sendable, Equatable {
    /// Bytes; nil without a limit.
    package let memory: Int?
    /// The CPU quota, rounded up; nil without one.
    package let cores: Int?

    /// Must first be used before `HostMounts.prepareForRuntime`, which hides the v1 trees.
    package static let own = CgroupLimits(CgroupParents.ownPaths) { Cgroup.text(Cgroup.root + $0) }

    /// cgroup v1 shows "no limit" as a number near 2^63.
    private static let unlimited = 1 << 62

    /// The lowest limits of the group and its ancestors. A container that has its own group mounted as the root of a tree
    /// finds its limits there.
    ///
    /// - Parameter read: a file below /sys/fs/cgroup.
    init(_ paths: [String: String], read: (String) -> String?) {
        func numbers(_ controller: String, v1: [String], v2: [String]) -> [[Int]] {
            let (tree, files) = paths[controller] == nil ? ("", v2) : ("/" + controller, v1)
            let parts = (paths[controller] ?? paths[CgroupParents.unified] ?? "").split(separator: "/")
            return (0...parts.count).map { depth in
                let group = tree + parts.prefix(depth).map { "/\($0)" }.joined()
                let text = files.compactMap { read("\(group)/\($0)") }.joined(separator: " ")
                return text.split(whereSeparator: \.isWhitespace).compactMap { Int($0) }.filter { $0 > 0 }
            }
        }
        let bytes = numbers("memory", v1: ["memory.limit_in_bytes"], v2: ["memory.max", "memory.high"])
        let quotas = numbers("cpu", v1: ["cpu.cfs_quota_us", "cpu.cfs_period_us"], v2: ["cpu.max"])
        memory = bytes.joined().filter { $0 < Self.unlimited }.min()
        cores = quotas.filter { $0.count == 2 }.map { (pair: [Int]) -> Int in (pair[0] - 1) / pair[1] + 1 }.min()
    }
}
