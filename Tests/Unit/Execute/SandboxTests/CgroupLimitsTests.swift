// The limits of weft's own cgroup, from the files of each kind of host.
import Testing

@testable import Sandbox

@Suite struct `The limits of a cgroup` {
    private func limits(_ groups: String, _ files: [String: String]) -> [Int?] {
        let limits = CgroupLimits(CgroupParents.paths(in: groups)) { files[$0] }
        return [limits.memory, limits.cores]
    }

    @Test func `are compared with counters that are found by their whole key`() {
        let text = "anon_thp 1\ninactive_anon 2\nanon 3\nmax x\nshmem 4"
        #expect(["anon", "shmem", "max", "file"].map { Cgroup.count($0, in: text) } == [3, 4, 0, 0])
    }

    @Test func `are the lowest on the way to the root`() {
        let files = [
            "/a/memory.max": "500\n", "/a/b/memory.max": "max\n", "/a/b/memory.high": "700\n",
            "/a/cpu.max": "max 100000\n", "/a/b/cpu.max": "150000 100000\n",
        ]
        #expect(limits("0::/a/b\n", files) == [500, 2])
        #expect(limits("0::/c\n", files) == [nil, nil])
    }

    @Test func `are at the root of a container's v1 trees`() {
        func files(_ memory: String, _ quota: String) -> [String: String] {
            ["/memory/memory.limit_in_bytes": memory, "/cpu/cpu.cfs_quota_us": quota, "/cpu/cpu.cfs_period_us": "1000"]
        }
        let groups = "2:cpu,cpuacct:/docker/x\n1:memory:/docker/x\n0::/\n"
        #expect(limits(groups, files("500\n", "3000\n")) == [500, 3])
        #expect(limits(groups, files("9223372036854771712\n", "-1\n")) == [nil, nil])
    }
}
