// Computes werf 3's anchors of the stages of a staged Dockerfile (Digests.md#anchors).
import Digests
import Dockerfiles
import Images
import Projects
import Stages

/// werf makes an image of each Dockerfile stage. It hashes instructions after the first pass of `StagedScope`, so no base
/// image is read.
struct StagedAnchors {
    private let recipe: ImageRecipe
    private let references: StageReferences
    private let placeholders: [String: String]
    /// Every stage has the dependencies of the whole image.
    private let shared: AnchorInputs
    private let names: any AnchorContext
    private let globals: [String: String]
    private let expander: Expander
    private var digests: [Int: StageDigest] = [:]

    /// The labels of the inputs that weft adds to werf's.
    private static let ownInputs: Set = ["Host", "Heredoc", "EnvName", "Context", "StartInterval"]

    init(
        _ recipe: ImageRecipe, _ references: StageReferences, placeholders: [String: String], shared: AnchorInputs,
        names: any AnchorContext
    ) {
        self.recipe = recipe
        self.references = references
        self.placeholders = placeholders
        self.shared = shared
        self.names = names
        globals = StagedScope.globals(recipe)
        expander = Expander(escape: recipe.dockerfile.directives.escape, unset: .keep)
    }

    /// The image was lowered before, so a stage refers only to earlier ones.
    mutating func inputs(of index: Int) throws -> AnchorInputs {
        let stage = recipe.dockerfile.stages[index]
        var anchor = shared
        var base = try expander.expand(stage.base, globals, at: stage.location)
        if case .stage(let below) = references.bases[index] {
            anchor.add(base: name(of: below))
            anchor.add(image: name(of: below), anchor: try digest(of: below))
            base = ""
        }
        for use in SourceUse.all(of: stage.instructions) {
            guard case .stage(let source) = references.source(use) else { continue }
            anchor.add(image: name(of: source), anchor: try digest(of: source))
        }
        anchor.add(stage: "FROM", StagedInputs.from(base, cacheVersion: recipe.image.cacheVersion))
        var scope = try StagedScope(recipe: recipe, globals: globals, baseEnvironment: [])
        for located in stage.instructions {
            let table = scope.table
            guard let first = try scope.advance(over: located) else { continue }
            anchor.add(stage: located.writtenKeyword, try inputs(of: first, located, table))
        }
        return anchor
    }

    private mutating func digest(of index: Int) throws -> StageDigest {
        let digest = try digests[index] ?? inputs(of: index).digest
        digests[index] = digest
        return digest
    }

    private func name(of index: Int) -> String { recipe.imageName(ofStage: index) }

    private func inputs(
        of first: Instruction, _ located: LocatedInstruction, _ table: [String: String]
    ) throws -> [DigestRuleInput] {
        let environment = table.merging(placeholders) { $1 }
        let withHeredocs = try located.expanded(with: expander, environment).instruction
        switch (first, withHeredocs) {
        case (.copy(let copy), .copy(let other)):
            let from = copy.from ?? ""
            var inputs =
                [DigestRuleInput.labelled("From", from)] + StagedInputs.paths(copy.sources, copy.owner, copy.mode)
            inputs += [.labelled("ExpandedFrom", from)] + (copy.keepsParents ? [.labelled("Parents", "true")] : [])
            inputs += Self.options(excludes: copy.excludes, files: other.sources.files)
            let sources = from.isEmpty ? try paths(copy.sources, table) : []
            return try inputs + checksum(sources, withPaths: copy.keepsParents)
        case (.add(let add), .add(let other)):
            let local = try paths(add.sources, table).filter {
                !$0.hasPrefix("http://") && !$0.hasPrefix("https://")
            }
            return try StagedInputs.paths(add.sources, add.owner, add.mode)
                + Self.options(excludes: add.excludes, files: other.sources.files) + checksum(local, withPaths: false)
        default:
            return try StagedInputs(
                instruction: first, located: located, environment: environment, recipe: recipe, names: names,
                lastStage: { _ in nil }
            ).inputs().filter { !Self.ownInputs.contains($0.label) }
        }
    }

    private static func options(excludes: [String], files: [Dockerfiles.InlineFile]) -> [DigestRuleInput] {
        (excludes.isEmpty ? [] : [.labelled("ExcludePatterns", excludes)])
            + files.map { .labelled("SourceContent", $0.name, $0.content) }
    }

    /// A variable that only the base can set makes the whole context count.
    private func paths(
        _ sources: SourcesAndDestination, _ table: [String: String]
    ) throws -> [String] {
        let values = table.merging(recipe.dependencyArguments) { $1 }
        let paths = try sources.paths.map { try expander.expand($0, values) }
        return paths.allSatisfy(\.missing.isEmpty) ? paths.map(\.text) : ["."]
    }

    private func checksum(_ globs: [String], withPaths: Bool) throws -> [DigestRuleInput] {
        guard !globs.isEmpty else { return [] }
        let checksum = try withPaths ? names.stagedChecksum(parentsOf: globs) : names.stagedChecksum(globs: globs)
        return [.labelled("SourcesChecksum", checksum)]
    }
}
