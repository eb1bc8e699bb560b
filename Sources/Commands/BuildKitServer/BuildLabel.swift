// Says whose a served build is and what it builds: in its record, to the nodes' queues, and in the request log.

import BuildDriver
import DockerFlags
import DockerOutputs
import MeshProtocol
import PKI
import Synchronization

final class BuildLabel: Sendable {
    private let fields = Mutex<[String: String]>([:])

    var logFields: [String: String] { fields.withLock { $0 } }

    func attribution(
        of request: FrontendRequest, _ outputs: OutputPlan, _ facts: FactCollector, for rights: CallerRights,
        in command: CommandTable.Command
    ) -> BuildServer.Attribution {
        var origin = BuildOrigin()
        origin.caller = rights.peer
        origin.command = command.nonce
        origin.commandStartedAt = command.startedAt
        origin.target = outputs.displayName ?? Self.target(of: request.options)
        origin.tags = outputs.tags
        origin.ref = facts.finished.ref
        origin.links = Set(request.links.values).sorted()
        fields.withLock { [origin] in $0 = ["target": origin.target, "tags": origin.tags.joined(separator: ",")] }
        // Replicas with one identity count a caller's slots together.
        let groups = (rights.peer.isEmpty ? [] : [BuildSummary.id(of: [rights.name])]) + [command.nonce]
        return BuildServer.Attribution(slotGroups: groups) { [origin, weak facts] summary in
            var origin = origin
            (origin.source, summary.commit) = facts?.finished.revision ?? ("", "")
            summary.setOrigin(origin)
            if !rights.peer.isEmpty {
                summary.job = rights.job?.link ?? ""
                summary.branch = rights.job?.branch ?? ""
            }
            self.fields.withLock { [id = summary.id] in $0["record"] = id }
        }
    }

    /// For a build without a tag. buildx does not send the name of a bake target, so its Dockerfile and stage stand for it.
    static func target(of options: [String: String]) -> String {
        let path = ((options["vcs:localdir:dockerfile"] ?? "") + "/" + (options["filename"] ?? "")).split(
            separator: "/")
        let names = path.map {
            $0.split(separator: ".").filter { $0.lowercased() != "dockerfile" }.joined(separator: ".")
        }
        let parts = [names.last { !$0.isEmpty } ?? "", options["target"] ?? ""].filter { !$0.isEmpty }
        return parts.isEmpty ? "image" : parts.joined(separator: "-")
    }
}
