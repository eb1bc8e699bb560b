// The build arguments, secrets and SSH agents that a target takes: the answer to `--call outline`.

package import Dockerfiles
import Projects
package import Stages

package struct TargetParameters: Sendable {
    package struct Parameter: Sendable {
        package let name: String
        package let location: SourceLocation
        /// Of an argument.
        package fileprivate(set) var value = ""
        /// Of a secret or an agent.
        package fileprivate(set) var isRequired = false
    }

    package let target: BuildStage
    private var argumentsByName: [String: Parameter] = [:]
    private var secretsByName: [String: Parameter] = [:]
    private var agentsByName: [String: Parameter] = [:]

    package var arguments: [Parameter] { Self.sorted(argumentsByName) }
    package var secrets: [Parameter] { Self.sorted(secretsByName) }
    package var agents: [Parameter] { Self.sorted(agentsByName) }

    package init(_ recipe: ImageRecipe, bases: [BaseName: BaseImage]) throws {
        let scan = try StageScan(recipe, bases: bases)
        let globals = scan.lowering.globals.values
        let given = recipe.givenArguments
        let expander = Expander(escape: recipe.dockerfile.directives.escape)
        func names(in text: String?) -> Set<String> {
            (try? expander.expand(text ?? "", globals)).map { $0.used.union($0.missing) } ?? []
        }
        target = recipe.dockerfile.stages[scan.lowering.references.target]
        var usedGlobals = Set(scan.stages.flatMap { names(in: $0.base).union(names(in: $0.platform)) })
        try scan.run { item, _ in
            if case .run(let run) = item.expanded { for mount in run.mounts { add(mount, at: item.written.location) } }
            guard case (.arg(let written), .arg(let arg)) = (item.written.instruction, item.expanded) else { return }
            let name = arg.arguments[0].key
            if written.arguments[0].value == nil, given[name] == nil, globals[name] != nil {
                usedGlobals.insert(name)
            } else {
                argumentsByName[name] = Parameter(
                    name: name, location: item.written.location, value: arg.arguments[0].value ?? "")
            }
        }
        // Backwards, since a default uses earlier arguments only.
        for arg in recipe.dockerfile.metaArgs.reversed() {
            for argument in arg.arguments.reversed() where usedGlobals.contains(argument.key) {
                if given[argument.key] == nil { usedGlobals.formUnion(names(in: argument.value)) }
                guard argumentsByName[argument.key] == nil else { continue }
                argumentsByName[argument.key] = Parameter(
                    name: argument.key, location: arg.location, value: globals[argument.key] ?? "")
            }
        }
    }

    private mutating func add(_ mount: Dockerfiles.RunMount, at location: SourceLocation) {
        func note(_ id: String, in table: inout [String: Parameter]) {
            if table[id]?.isRequired != true {
                table[id] = Parameter(name: id, location: location, isRequired: mount.isRequired)
            }
        }
        if mount.kind == .secret { note(mount.secretID(target: mount.target), in: &secretsByName) }
        if mount.kind == .ssh { note(mount.id.isEmpty ? SSHSource.defaultID : mount.id, in: &agentsByName) }
    }

    private static func sorted(_ table: [String: Parameter]) -> [Parameter] {
        table.values.sorted { ($0.location.line, $0.name) < ($1.location.line, $1.name) }
    }
}
