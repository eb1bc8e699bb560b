// Tests whether a node's host can run the steps of its classes.
import BlobStore
import Linux
import Sandbox
import SystemPackage

/// `HostTrial` runs one trivial step for each policy, and names the part of the host that failed. A full disk does not
/// count as a fault.
package struct HostTrial: Sendable {
    /// `Component` is the part of the host that a fault is blamed on.
    package enum Component: String, Sendable { case runtime, network, disk }

    /// With less free space a trial may fail for lack of it. A full disk is not a fault: eviction deals with it.
    private static let freeBytesMin: Int64 = 4 << 20
    /// These replace a class's limits, which may be too low for any program.
    private static let memoryBytes: Int64 = 64 << 20
    private static let processes: Int64 = 256

    private let runner: NodeRunner
    private let step: TrialStep
    private let policies: [StepPolicy]

    /// Runs one step for each of `policies`.
    package init(_ runner: NodeRunner, policies: [StepPolicy]) {
        self.runner = runner
        self.policies = policies
        step = TrialStep(store: runner.store, stateRoot: runner.stateRoot)
    }

    /// The part of the host that a fault's text names.
    package static func component(of fault: String) -> Component {
        Component(rawValue: String(fault.prefix { $0 != ":" })) ?? .runtime
    }

    /// Throws the host's fault, as `COMPONENT: reason`.
    @concurrent package func run() async throws {
        do {
            for policy in policies { try await withTaskExecutorPreference(runner.threads) { try await run(policy) } }
        } catch {
            if await isStoreUnwritable() { throw HostFault("\(Component.disk): \(error)") }
            if error is HostFault { throw HostFault("\(Component.network): \(error)") }
            if runner.store.freeBytes >= Self.freeBytesMin { throw HostFault("\(Component.runtime): \(error)") }
        }
    }

    /// On such a disk requests fail while their files arrive, before a step could fail and cause a trial.
    @concurrent package func isStoreUnwritable() async -> Bool {
        guard !policies.isEmpty else { return false }
        return await withTaskExecutorPreference(runner.threads) {
            do throws(SystemError) {
                // Never committed, so it is deleted at once.
                _ = try AtomicFile(runner.store.work.path.appending("probe"), durability: .none)
                return false
            } catch { return error.reason != .noSpace && error.reason != .diskQuotaExceeded }
        }
    }

    private func run(_ policy: StepPolicy) async throws {
        let runtime = try await runner.warmRuntime()
        var limits = policy.limits
        limits.memory = limits.memory.map { _ in Self.memoryBytes }
        limits.processes = limits.processes.map { _ in Self.processes }
        limits.time = nil
        let network: RunRequest.Network =
            switch policy.network {
            case .own(let pool): try await pool.takeForStep()
            case .none: .none
            case .host, .ownOrHost: .host
            }
        try await step.run(with: runtime, network: network, users: policy.users, limits: limits)
    }
}
