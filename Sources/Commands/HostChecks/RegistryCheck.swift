// Tries the path to registries and their mirrors, from this host and from each node of its mesh.
package import Images
package import MeshAccess
import MeshProtocol
import NodeState
import PeerConnections
import RPC
package import Registry
import Reports
import Settings
import Tasks

/// What one host found for one registry.
package struct RegistryPath: Encodable, Sendable {
    package let registry: String
    /// Nil for this host.
    package let node: String?
    package let checks: [CheckResult]
}

package struct RegistryCheck: Sendable {
    private static let nodesAtOnce = 32

    private let targets: [RegistryTarget]
    private let configuration: RegistryConfiguration
    private let mesh: MeshClient?

    package init(_ targets: [RegistryTarget], configuration: RegistryConfiguration, mesh: MeshClient?) {
        var configuration = configuration
        configuration.timeouts.connect = .seconds(5)
        configuration.bounds.attemptsMax = 1
        configuration.bounds.retryWaitMax = .zero
        self.targets = targets
        self.configuration = configuration
        self.mesh = mesh
    }

    func run() async -> [RegistryPath] {
        guard let mesh else { return await paths(nodes: .success([])) }
        let all = try? await mesh.run {
            do {
                return await paths(nodes: .success(try await mesh.desk().members().rows.compactMap { NodePlace($0) }))
            } catch { return await paths(nodes: .failure(error)) }
        }
        return all ?? []
    }

    private func paths(nodes: Result<[NodePlace], any Error>) async -> [RegistryPath] {
        let client = RegistryClient(configuration)
        var paths: [RegistryPath] = []
        for target in targets {
            let findings = (try? await RegistryProbe(target, through: client).run()) ?? []
            var checks = Self.checks(findings, isOfNode: false)
            if case .failure(let error) = nodes {
                checks.append(.warning("mesh", "no node was asked: \(error)", fix: "see `weft mesh status`"))
            }
            paths.append(RegistryPath(registry: target.text, node: nil, checks: checks))
            let query = query(target, after: findings)
            let places = ((try? nodes.get()) ?? []).sorted { $0.name < $1.name }
            paths += (try? await mapBounded(places, atOnce: Self.nodesAtOnce) { await path(query, from: $0) }) ?? []
        }
        try? await client.shutdown()
        return paths
    }

    /// As in a build, nodes hear of the first mirror that serves this host.
    private func query(_ target: RegistryTarget, after findings: [RegistryFinding]) -> RegistryQuery {
        let repository = target.reference.repository
        let used = zip(configuration.hosts.mirrors(of: repository), findings).first { $1.failedStep == nil }?.0
        return RegistryQuery(
            target, buildClass: mesh?.settings.buildClass ?? "", mirrors: used.map { [repository: [$0]] } ?? [:])
    }

    private func path(_ query: RegistryQuery, from node: NodePlace) async -> RegistryPath {
        var checks: [CheckResult]
        do {
            let findings = try await mesh?.links.node(at: node.address).desk.probe(query).findings ?? []
            checks = Self.checks(findings, isOfNode: true)
            if checks.isEmpty { checks = [.ok("mirror", "is closed to this class; clients send the bases")] }
        } catch {
            checks = [
                .warning(
                    "node", HarmlessText.title("\(error)"),
                    fix: "see `weft mesh status`")
            ]
        }
        return RegistryPath(registry: query.target.text, node: node.name, checks: checks)
    }

    /// A failure is only a warning where builds still get their bases: from another server, or on a node from its client.
    private static func checks(_ findings: [RegistryFinding], isOfNode: Bool) -> [CheckResult] {
        let isServed = isOfNode || findings.contains { $0.failedStep == nil }
        return findings.map { finding in
            let name = finding.isMirror ? "mirror" : "registry"
            guard let step = finding.failedStep else {
                return .ok(name, HarmlessText.title("\(finding.host) \(finding.detail)"))
            }
            if isOfNode, !finding.isMirror, step == .login || step == .certificate {
                return .ok(
                    name,
                    HarmlessText.title("\(finding.host) answers, and wants a \(step.title); clients send the bases"))
            }
            let fix = isOfNode && step == .login ? "allow anonymous pulls: nodes have no login for bases" : finding.fix
            var result = CheckResult.problem(
                name, HarmlessText.title("\(finding.host): \(step.title) failed: \(finding.detail)"),
                fix: HarmlessText.title(fix.prefix(1).lowercased() + fix.dropFirst()),
                isFatal: !isServed)
            result.step = step.rawValue
            return result
        }
    }
}

extension RegistryFinding.Step {
    fileprivate var title: String {
        switch self {
        case .name: "name lookup"
        case .tls: "TLS"
        case .certificate: "client certificate"
        case .image: "image lookup"
        case .proxy, .connection, .login: rawValue
        }
    }
}
