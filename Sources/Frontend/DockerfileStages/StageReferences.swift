// Which Dockerfile stages an image needs, and what the names after FROM, --from and from= stand for.
package import Dockerfiles
import Images
import Projects
package import Stages

/// What a name in a Dockerfile refers to.
package enum StageReference: Hashable, Sendable {
    case scratch
    /// A stage of the same Dockerfile, by index.
    case stage(Int)
    /// An image of a registry, or of a linked build.
    case image(BaseName)

    fileprivate init(_ name: String) { self = name == "scratch" ? .scratch : .image(BaseName(name)) }

    fileprivate init(_ context: DockerInputs.NamedContext) {
        switch context {
        case .image(let name): self.init(name)
        case .link(let name): self = .image(BaseName(name, isLink: true))
        case .directory: self = .scratch
        }
    }
}

package struct StageReferences: Sendable {
    package let dockerfile: Dockerfile
    /// The base of each stage.
    package let bases: [StageReference]
    package let target: Int
    /// The base of each stage as text, after expansion.
    package let baseNames: [String]
    /// By stage, the directory of `--build-context` that is its base. In `bases` that is scratch.
    private(set) var baseDirectories: [Int: String] = [:]
    /// Stages whose place a named context takes: it is their base, and their instructions don't count.
    private(set) var replaced: Set<Int> = []
    private let docker: DockerInputs?
    /// Of several stages with one name the last.
    private let stagesByName: [String: Int]
    private let isStaged: Bool

    package init(_ recipe: ImageRecipe, arguments: GlobalArguments) throws(StagingError) {
        dockerfile = recipe.dockerfile
        isStaged = recipe.image.staged
        docker = recipe.image.docker
        let expander = Expander(escape: dockerfile.directives.escape)
        var names: [String] = []
        var bases: [StageReference] = []
        var earlier: [String: Int] = [:]
        for stage in dockerfile.stages {
            let name = try expander.expand(stage.base, arguments.values, at: stage.location)
            guard !name.isEmpty else {
                throw StagingError(
                    place: stage.location.description,
                    reason: "the base image name \"\(stage.base)\" is empty after variable expansion: set the ARG it "
                        + "uses, \(docker == nil ? "in `args` of werf.yaml" : "with --build-arg") or with a default")
            }
            names.append(name)
            // The case of letters counts here, unlike after --from: BuildKit and werf's names take `FROM Base` for an
            // image.
            var context = earlier[name] == nil ? docker?.context(named: name) : nil
            if let own = stage.name, let replacement = docker?.context(named: own) {
                context = replacement
                replaced.insert(stage.index)
            }
            if case .directory(let directory) = context { baseDirectories[stage.index] = directory }
            bases.append(context.map(StageReference.init) ?? earlier[name].map { .stage($0) } ?? StageReference(name))
            if let own = stage.name { earlier[own] = stage.index }
        }
        baseNames = names
        self.bases = bases
        stagesByName = earlier
        target = try Self.target(recipe, earlier)
    }

    /// What a `--from` or `from` refers to. `check` says whether a stage may be used there. For BuildKit a mount's number
    /// is the name of an image; for werf, which builds staged images itself, it is a stage in a mount, too.
    func source(_ use: SourceUse, asWerf: Bool = false) -> StageReference {
        if let index = stagesByName[use.text.lowercased()] { return .stage(index) }
        if use.mayBeNumber || isStaged || asWerf, let number = Int(use.text) { return .stage(number) }
        return docker?.context(named: use.text).map(StageReference.init) ?? StageReference(use.text)
    }

    /// The directory of `--build-context` that a `--from` or `from` refers to. For `source` that is scratch.
    func directory(_ use: SourceUse) -> String? {
        // A stage that is nothing but a directory needs no layer to be read.
        if case .stage(let index) = source(use) { return replaced.contains(index) ? baseDirectories[index] : nil }
        if case .directory(let name) = docker?.context(named: use.text) { return name }
        return nil
    }

    /// Refuses a source that no stage `index` can have: itself, a later stage, or none at all.
    func check(_ use: SourceUse, in index: Int) throws(StagingError) {
        let reason: String
        switch source(use) {
        case .scratch: return
        case .image(let base): return base.isLink ? () : try Self.checkImage(base.name, use.location)
        case .stage(let stage) where dockerfile.stages.indices.contains(stage):
            if stage < index { return }
            reason =
                stage == index
                ? "the stage can't use files from itself (\"\(use.text)\")"
                : "the stage \"\(use.text)\" is defined later: a stage can only use files from earlier stages"
        case .stage:
            reason =
                "there is no stage \(use.text): the stages of this Dockerfile are numbered from 0 to "
                + "\(dockerfile.stages.count - 1)"
        }
        throw StagingError(place: use.location.description, reason: reason)
    }

    /// Refuses a base that is neither a stage nor the name of an image.
    func checkBase(of index: Int) throws(StagingError) {
        guard case .image(let base) = bases[index], !base.isLink else { return }
        let name = base.name
        let location = dockerfile.stages[index].location
        guard stagesByName[name.lowercased()] == nil || name == name.lowercased() else {
            throw StagingError(
                place: location.description,
                reason: "invalid image name \"\(name)\"; did you mean the stage \"\(name.lowercased())\"? After "
                    + "FROM, stage names must be lower case")
        }
        try Self.checkImage(name, location)
    }

    private static func checkImage(_ name: String, _ location: SourceLocation) throws(StagingError) {
        do {
            _ = try ImageReference(name)
        } catch {
            throw StagingError(place: location.description, reason: error.description)
        }
    }

    private static func target(_ recipe: ImageRecipe, _ stagesByName: [String: Int]) throws(StagingError) -> Int {
        let stages = recipe.dockerfile.stages
        guard let target = recipe.image.target else {
            guard let last = stages.indices.last else {
                throw StagingError(
                    place: recipe.dockerfile.name, reason: "the Dockerfile has no FROM: nothing to build")
            }
            return last
        }
        if let index = stagesByName[target.lowercased()] { return index }
        if let number = Int(target), stages.indices.contains(number) { return number }
        let names = stages.compactMap(\.name).joined(separator: ", ")
        throw StagingError(
            place: recipe.image.location.description,
            reason:
                "the Dockerfile has no stage \"\(target)\" for \(recipe.image.docker == nil ? "`target`" : "--target")"
                + (names.isEmpty ? ": none of its stages has a name" : "; its stages are: \(names)"))
    }
}

/// One `--from=` or `from=` of an instruction.
struct SourceUse: Hashable, Sendable {
    let text: String
    /// After COPY's `--from`, and not in a mount.
    let mayBeNumber: Bool
    let location: SourceLocation

    /// What `instructions` refer to, beside their stage's base. The triggers of ONBUILD come later, and elsewhere.
    static func all(of instructions: [LocatedInstruction]) -> [SourceUse] {
        instructions.flatMap { located -> [SourceUse] in
            switch located.instruction {
            case .copy(let copy): return copy.from.map { [.copy($0, located.location)] } ?? []
            case .run(let run):
                return run.mounts.map(\.from).filter { !$0.isEmpty }.map { .mount($0, located.location) }
            default: return []
            }
        }
    }

    static func copy(_ text: String, _ location: SourceLocation) -> SourceUse {
        SourceUse(text: text, mayBeNumber: true, location: location)
    }

    static func mount(_ text: String, _ location: SourceLocation) -> SourceUse {
        SourceUse(text: text, mayBeNumber: false, location: location)
    }
}
