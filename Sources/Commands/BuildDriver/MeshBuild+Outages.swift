// Says why no node works for a build, at its start and while it runs, and decides whether the client builds instead.
import CommandOptions
import CommandSupport
import MeshAccess
import NodeState
import Reports
import Settings
import Solver

extension MeshBuild {
    private static let outageInterval = Duration.milliseconds(250)

    private static let usualWorkerWait = Duration.seconds(300)

    /// Nodes without slots are what stays of a mesh whose workers are scaled to zero.
    var workerWait: WorkerWait? {
        let limit = client.settings.workerWait ?? (nodes.hasNodeWithoutSlots ? Self.usualWorkerWait : .zero)
        return limit > .zero ? WorkerWait(limit, text: TimeSpan(limit).description) : nil
    }

    /// For work outside of stages, which the coordinator does not wait for.
    func waitForWorker() async throws {
        guard let wait = workerWait, case .noCapacity = nodes.outage else { return }
        environment.report(.warning("an image's files must be read on a node: \(wait)"))
        workers.countWaiting(1)
        defer { workers.countWaiting(-1) }
        let deadline = ContinuousClock.now + wait.limit
        while case .noCapacity = nodes.outage {
            guard .now < deadline else { throw UsageError(wait.timeout) }
            try await Task.sleep(for: Self.outageInterval)
        }
    }

    /// `work.here`; with --require-mesh the client does not stand in for nodes.
    var workHere: ClientSettings.Work {
        environment.flags.requireMesh && client.settings.workHere == .auto ? .never : client.settings.workHere
    }

    /// Why the client may not build alone; nil when it may.
    private var localBuildBan: String? {
        if environment.flags.requireMesh { return "--require-mesh is set" }
        if environment.obstacle != nil { return "this host cannot run steps" }
        return client.settings.workHere == .never ? "the config disables local builds" : nil
    }

    /// Throws where no node accepts work and the client may not build alone. A dry run needs no worker.
    func checkOutage(isDryRun: Bool) throws {
        guard let outage = nodes.outage else { return }
        if let ban = localBuildBan, !isDryRun || environment.flags.requireMesh {
            if case .noCapacity = outage, let workerWait { return warn(of: outage, workerWait.description) }
            let advice = environment.flags.requireMesh ? nil : environment.obstacle.map { "\n  to build here: \($0)" }
            throw UsageError("\(outage.summary), and \(ban)" + outage.details + (advice ?? ""))
        }
        warn(of: outage, isDryRun ? "the plan may miss steps that nodes have cached" : "building locally")
    }

    /// Reports each outage that begins during the build, until the task is cancelled. A build that needs nodes
    /// stops when they reject its certificate or version: waiting would not help.
    func reportOutages() async {
        let buildsAlone = environment.obstacle == nil && workHere != .never
        var reported = nodes.outage?.summary
        while (try? await Task.sleep(for: Self.outageInterval * slowdown)) != nil {
            if let reason = client.loginExpiry { return environment.signals.stop(because: reason) }
            let outage = nodes.outage
            defer { reported = outage?.summary }
            guard let outage, outage.summary != reported else { continue }
            if outage.isRejection, !buildsAlone {
                return environment.signals.stop(because: outage.summary + outage.details)
            }
            let waiting = workerWait?.description ?? "waiting for a node"
            warn(of: outage, buildsAlone ? "building locally" : waiting)
        }
    }

    private func warn(of outage: MeshOutage, _ consequence: String) {
        environment.report(.warning("\(outage.summary): \(consequence)" + outage.details))
    }
}
