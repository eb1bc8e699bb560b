// What a RUN step needs of the host. Each is tried, not guessed from a version.
import Glibc
import Linux
import Reports
import Sandbox

enum StepChecks {
    static func privileges() -> CheckResult {
        guard geteuid() == 0 else {
            return .failed("privileges", "weft is not running as root", fix: "run it with sudo")
        }
        guard HostMounts.hasOwnNamespace else {
            return .failed(
                "privileges", "this host does not let weft create a mount namespace",
                fix: "start the container with --privileged")
        }
        return .ok("privileges", "root, with a mount namespace")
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

    static func devices(_ runtime: Runtime) -> CheckResult {
        guard !runtime.filtersDevices else { return .ok("device files", "RUN can create them") }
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
                fix: "install slirp4netns and nftables and provide /dev/net/tun, or \(otherwise)", isFatal: isRequired)
        }
    }
}
