// What a node needs beyond a build. Without a config the defaults are checked, and a miss is a warning.
import Linux
import MeshAccess
import NodeDaemon
import Sandbox
import Settings

struct NodeChecks {
    let settings: NodeSettings?

    var runsSteps: Bool { settings?.runsSteps ?? true }

    var isVoter: Bool {
        guard let settings, case .voters(_, let own) = settings.ledger else { return false }
        return own != nil
    }

    /// `trial` is nil where steps cannot run at all.
    func run(trial: TrialContainer?) async -> [CheckResult] {
        var results: [CheckResult] = []
        if let settings {
            if settings.tls != nil { results.append(await certificates(settings)) }
            results.append(ListenCheck.run(settings))
        }
        if runsSteps, settings?.classes.contains(where: { NodeUsers.mode(of: $0) != .host }) ?? true {
            results.append(
                trial.map(userNamespaces) ?? .skipped("user namespaces", needs: "privileges and a usable store"))
        }
        if runsSteps {
            results.append(trial == nil ? .skipped("cgroups", needs: "privileges and a usable store") : cgroups())
        }
        if settings == nil || isVoter { results.append(await ProgramChecks.etcd(isRequired: isVoter)) }
        return results
    }

    private func certificates(_ settings: NodeSettings) async -> CheckResult {
        do {
            try await NodeCertificates.check(settings)
            return .ok("certificates", "valid for node \(settings.name)")
        } catch {
            return .failed(
                "certificates", "\(error)",
                fix: "correct the files under `tls`, or get new ones with `weft ca issue node` or `weft ca renew`")
        }
    }

    private func userNamespaces(_ trial: TrialContainer) -> CheckResult {
        let isRequired = settings?.classes.contains { NodeUsers.mode(of: $0) == .own } ?? false
        if !Rootless.isActive, let problem = HostProbes.mountSetattr() {
            return .problem("user namespaces", problem, isFatal: isRequired)
        }
        do {
            let first = settings?.capacity.users ?? CapacitySettings.defaultUsers
            try StepUsers.trial(UserMap(root: UInt32(clamping: first)), in: trial.path)
            return .ok("user namespaces", "steps get users of their own")
        } catch {
            return .problem(
                "user namespaces", "\(error)",
                fix: "use Linux 5.19 with a store on ext4, XFS or Btrfs, or set `users: auto` under `classes`",
                isFatal: isRequired)
        }
    }

    private func cgroups() -> CheckResult {
        let missing = ["memory", "pids"].filter { !StepLimits.hostControllers.contains($0) }
        guard !missing.isEmpty else { return .ok("cgroups", "memory and pids controllers") }
        return .warning(
            "cgroups", "no \(missing.joined(separator: " and no ")) controller, so these limits are not enforced",
            fix: Rootless.isActive
                ? "on cgroup v2, the systemd user unit of `weft mesh join` gives the node a cgroup of its own"
                : "boot without cgroup_disable, or delegate the controllers to the container")
    }
}
