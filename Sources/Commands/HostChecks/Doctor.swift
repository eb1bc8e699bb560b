// Runs all checks of a host, in an order in which one failure does not hide an unrelated one.
import BlobStore
import MeshAccess
import Sandbox
package import Settings
import SystemPackage

package struct Doctor: Sendable {
    private let store: String
    private let settings: NodeSettings?
    private let repo: RepoCheck?
    private let registries: RegistryCheck?
    private let environment: [String: String]

    /// With `settings`, what that node needs is required, and its store is checked in place of `store`.
    package init(
        store: String, node settings: NodeSettings?, repo: RepoCheck?, registries: RegistryCheck? = nil,
        environment: [String: String]
    ) {
        self.registries = registries
        self.store = settings?.store ?? store
        self.settings = settings
        self.repo = repo
        self.environment = environment
    }

    package func run() async -> HostReport {
        let node = NodeChecks(settings: settings)
        var build: [CheckResult] = []
        var trial: TrialContainer?
        defer { trial?.remove() }
        let thin = thinClient()
        let runsSteps = node.runsSteps && thin == nil
        if let thin { build = [thin] }
        if runsSteps {
            build = [StepChecks.privileges(), StepChecks.kernel()]
            let isUsable = build.allSatisfy { $0.status != .failed }
            let (result, opened) = isUsable ? openStore() : (.skipped("store", needs: "privileges and openat2"), nil)
            trial = opened
            build += [result] + (await steps(in: trial))
        }
        if runsSteps { build += [StepChecks.platforms(), StepChecks.bash()] }
        // Clients send the files of a project to a node.
        if settings == nil { build.append(ProgramChecks.git(searchPath: environment["PATH"] ?? "")) }
        if runsSteps { build.append(ProgramChecks.ansible()) }
        build.append(ProgramChecks.https(environment: environment))
        build += await repo?.run() ?? []
        return HostReport(
            build: build, node: await node.run(trial: trial),
            registries: await registries?.run() ?? [])
    }

    /// Throws why a node with these settings would be unhealthy here.
    package func requireTrialStep() async throws {
        guard NodeChecks(settings: settings).runsSteps, StepChecks.privileges().status != .failed else { return }
        let trial = try TrialContainer(in: HostProbes.nearestExisting(store))
        defer { trial.remove() }
        guard let failure = await containers(in: trial).first(where: { $0.status == .failed }) else { return }
        throw SandboxError.host(failure.detail + (failure.fix.map { "\nTo fix it: \($0)" } ?? ""))
    }

    /// A host without privileges is in order as the client of a mesh.
    private func thinClient() -> CheckResult? {
        let privileges = StepChecks.privileges()
        guard settings == nil, privileges.status == .failed,
            (try? SettingsFile.client(option: nil, environment: environment)) != nil
                || SettingsFile.needsLogin(option: nil, environment: environment)
        else { return nil }
        return .warning(
            privileges.name, "\(privileges.detail): all steps run on the mesh",
            fix: "to run steps here as well, \(privileges.fix ?? "")")
    }

    private func openStore() -> (CheckResult, TrialContainer?) {
        do { try StoreVersion.check(FilePath(store)) } catch { return (.problem("store", error), nil) }
        if let problem = HostProbes.overlayUpper(in: store) { return (.problem("store", problem), nil) }
        do {
            let trial = try TrialContainer(in: HostProbes.nearestExisting(store))
            return (.ok("store", "\(store) can hold overlays"), trial)
        } catch {
            let fix = "free disk space, or choose another directory with --backend-storage-path (`store` for a node)"
            return (.failed("store", "cannot write to \(store): \(error)", fix: fix), nil)
        }
    }

    private func steps(in trial: TrialContainer?) async -> [CheckResult] {
        guard let trial else {
            return ["disk space", "runtime", "network"].map { .skipped($0, needs: "privileges and a usable store") }
        }
        let reserve =
            settings?.capacity.reserveBytes(onDiskOf: trial.diskBytes) ?? Int64(CapacitySettings.defaultReserve)
        let disk = StepChecks.diskSpace(trial.freeBytes, reserve: reserve, isRequired: settings != nil)
        return [disk] + (await containers(in: trial))
    }

    private func containers(in trial: TrialContainer) async -> [CheckResult] {
        let preferred = environment["WEFT_OCI_RUNTIME"].flatMap { $0.isEmpty ? nil : $0 }
        let (result, runtime) = await StepChecks.runtime(preferred: preferred, trial: trial)
        guard let runtime else { return [result, .skipped("network", needs: "a runtime")] }
        var results = [result, StepChecks.devices(runtime)]
        if settings?.classes.contains(where: { $0.network == .nat }) ?? true {
            results.append(await StepChecks.network(runtime, trial: trial, isRequired: settings != nil))
        }
        return results
    }
}
