// What a RUN step needs of the host. Each is tried, not guessed from a version.
import Executor
import Glibc
import Images
import Linux
import Reports
import Sandbox
import Stages

enum StepChecks {
    private static let nobody: UInt32 = 65_534

    static func privileges() -> CheckResult {
        if let problem = Rootless.problem {
            return .failed(
                "privileges", "weft is not running as root, and \(problem.cause)",
                fix: "\(problem.cure); or run weft with sudo")
        }
        guard geteuid() == 0 else {
            return .failed("privileges", "weft is not running as root", fix: "run it with sudo")
        }
        guard HostMounts.hasOwnNamespace else {
            return .failed(
                "privileges", "this host does not let weft create a mount namespace",
                fix: "start the container with --privileged")
        }
        guard let namespace = UserNamespace.current else { return .ok("privileges", "root, with a mount namespace") }
        let users = max(namespace.users.count, 1) - 1
        let groups = max(namespace.groups.count, 1) - 1
        let kind = namespace.isInherited ? "root of a user namespace" : "rootless"
        let detail = "\(kind), with \(users) subordinate UIDs and \(groups) GIDs"
        guard min(users, groups) < nobody else { return .ok("privileges", detail) }
        return .warning(
            "privileges", detail + ": many images have files of the user and group \(nobody)",
            fix: Rootless.current.map { "give \($0.user.name) 65,536 IDs in /etc/subuid and /etc/subgid" }
                ?? "map 65,536 IDs into the user namespace")
    }

    static func kernel() -> CheckResult {
        if let problem = HostProbes.openat2() { return .problem("kernel", problem) }
        let release = (try? Kernel.readAll(Handle.open(path: "/proc/sys/kernel/osrelease"), limit: 256)) ?? []
        return .ok("kernel", "Linux " + String(decoding: release.filter { $0 != UInt8(ascii: "\n") }, as: UTF8.self))
    }

    static func diskSpace(_ free: Int64, reserve: Int64, isRequired: Bool) -> CheckResult {
        let text = "\(ReadableNumber.bytes(free)) free"
        guard free < reserve else { return .ok("disk space", text) }
        return .problem(
            "disk space", "\(text), less than the reserve of \(ReadableNumber.bytes(reserve))",
            fix: "run `weft host cleanup`, or move the store to a larger disk", isFatal: isRequired)
    }

    /// The runtime is nil unless it ran a container.
    static func runtime(preferred: String?, trial: TrialContainer) async -> (CheckResult, Runtime?) {
        let runtime: Runtime
        do {
            try HostMounts.prepareForRuntime()
            runtime = try Runtime.probe(preferred: preferred)
        } catch {
            let fix =
                preferred == nil ? "install crun or runc (apt-get install crun)" : "correct or unset WEFT_OCI_RUNTIME"
            return (.failed("runtime", "\(error)", fix: fix), nil)
        }
        let name = "\(runtime.kind.rawValue) \(runtime.version) at \(runtime.path)"
        do { try await trial.run(with: runtime, network: .none) } catch {
            let other = runtime.kind == .crun ? "runc" : "crun"
            let fix = "in a container, use --privileged; or install \(other) and set WEFT_OCI_RUNTIME=\(other)"
            return (.failed("runtime", "\(name) cannot run a container: \(error)", fix: fix), nil)
        }
        return (.ok("runtime", "\(name) runs a container"), runtime)
    }

    static func bash() -> CheckResult {
        if let path = StaticBash.find() { return .ok("bash", "\(path) runs shell stages") }
        return .warning(
            "bash", "shell stages of Stapel images cannot run on this host",
            fix: "install bash-static (apt-get install bash-static)")
    }

    /// A host without emulators is in order: most build only for their own platform.
    static func platforms() -> CheckResult {
        let support = HostPlatforms.detect()
        func list(_ platforms: [Platform]) -> String { platforms.map(\.description).joined(separator: ", ") }
        let emulated =
            support.emulated.isEmpty ? "none (the package qemu-user-static adds them)" : list(support.emulated)
        return .ok("platforms", "native: \(list([support.host] + support.alsoNative)); emulated: \(emulated)")
    }

    static func devices(_ runtime: Runtime) -> CheckResult {
        guard !runtime.filtersDevices else { return .ok("device files", "RUN can create them") }
        guard !Rootless.isActive else {
            return .warning(
                "device files", "the kernel does not let a rootless build create them",
                fix: "build as root if a RUN needs mknod, or a base image has device files")
        }
        return .warning(
            "device files", "RUN cannot create them: crun needs CAP_SYS_RESOURCE for a device cgroup",
            fix: "if a RUN needs mknod, install runc and set WEFT_OCI_RUNTIME=runc")
    }

    /// Builds fall back to the host's network; nodes have no fallback.
    static func network(_ runtime: Runtime, trial: TrialContainer, isRequired: Bool) async -> CheckResult {
        do {
            var configuration = NetworkPool.Configuration(size: 0)
            configuration.trustsSteps = !isRequired
            let pool = try NetworkPool(configuration)
            try await withNetworks(pool) { try await trial.run(with: runtime, network: .nat(try await pool.take())) }
            return .ok("network", "steps get a private network")
        } catch {
            let otherwise = isRequired ? "set `network: host` under `classes`" : "pass --backend-network=host"
            return .problem(
                "network", "steps get no private network: \(error)",
                fix:
                    "install slirp4netns and nftables and provide /dev/net/tun\(Rootless.isActive ? " with mode 0666" : ""), or \(otherwise)",
                isFatal: isRequired)
        }
    }
}
