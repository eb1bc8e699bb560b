// Says why no node works for a build, at its start and while it runs, and decides whether the client builds instead.
import CommandSupport
import MeshAccess
import NodeState
import Reports
import Settings

extension NodeParts {
    /// Nil where the build has no mesh.
    func openMesh() throws -> MeshClient? {
        let client = try MeshClient.open(flags.mesh, logger) { [report] in report(.warning($0)) }
        guard client != nil || !flags.requireMesh else {
            throw UsageError(
                "--require-mesh: this build has no usable mesh config. Name one with --mesh FILE or $WEFT_MESH, or put "
                    + "it at ~/.weft/mesh.yaml")
        }
        return client
    }
}

extension MeshBuild {
    private static let outageInterval = Duration.milliseconds(250)

    /// `work.here`; with --require-mesh the client does not stand in for nodes.
    var workHere: ClientSettings.Work {
        parts.flags.requireMesh && client.settings.workHere == .auto ? .never : client.settings.workHere
    }

    /// Why the client may not build alone; nil when it may.
    private var localBuildBan: String? {
        if parts.flags.requireMesh { return "--require-mesh is set" }
        if parts.obstacle != nil { return "this host cannot run steps" }
        return client.settings.workHere == .never ? "the config disables local builds" : nil
    }

    /// Throws where no node accepts work and the client may not build alone. A dry run needs no worker.
    func checkOutage(isDryRun: Bool) throws {
        guard let outage = nodes.outage else { return }
        if let ban = localBuildBan, !isDryRun || parts.flags.requireMesh {
            let advice = parts.flags.requireMesh ? nil : parts.obstacle.map { "\n  to build here: \($0)" }
            throw UsageError("\(outage.summary), and \(ban)" + outage.details + (advice ?? ""))
        }
        warn(of: outage, isDryRun ? "the plan may miss steps that nodes have cached" : "building locally")
    }

    /// Reports each outage that begins during the build, until the task is cancelled.
    func reportOutages() async {
        var reported = nodes.outage?.summary
        while (try? await Task.sleep(for: Self.outageInterval)) != nil {
            let outage = nodes.outage
            defer { reported = outage?.summary }
            guard let outage, outage.summary != reported else { continue }
            warn(of: outage, parts.obstacle == nil && workHere != .never ? "building locally" : "waiting for a node")
        }
    }

    private func warn(of outage: MeshOutage, _ consequence: String) {
        parts.report(.warning("\(outage.summary): \(consequence)" + outage.details))
    }
}
