// Adds the inputs of a Dockerfile image to werf 3's anchor (Digests.md#anchors).
import Dockerfiles
package import Projects
import Stages

/// These checksums are werf 3's alone: weft adds nothing for the files that they miss.
package protocol AnchorContext: ContextDigests {
    /// `stagedChecksum(globs:)` for `COPY --parents`, which also covers the matched paths.
    func stagedChecksum(parentsOf globs: [String]) throws -> String
}

extension AnchorInputs {
    /// - Parameter recipe: has the real values of its dependencies.
    package mutating func add(_ recipe: ImageRecipe, names: any AnchorContext) throws {
        var placeholders: [String: String] = [:]
        let hasValues = recipe.readsDependencyArguments
        for dependency in recipe.image.dependencies {
            for item in dependency.imports {
                let placeholder = "werf-dependency-\(dependency.image)-\(item.type.rawValue)"
                placeholders[item.targetBuildArg] = placeholder
                add(argument: item.targetBuildArg, placeholder: placeholder)
                guard hasValues, let value = recipe.dependencyArguments[item.targetBuildArg] else { continue }
                add(value: value, of: dependency.image, item.type, argument: item.targetBuildArg)
            }
        }
        let references = try StageReferences(recipe, arguments: GlobalArguments(recipe))
        guard !recipe.image.staged else {
            var staged = StagedAnchors(recipe, references, placeholders: placeholders, shared: self, names: names)
            self = try staged.inputs(of: references.target)
            return
        }
        let anonymous = ImageRecipe(
            image: recipe.image, dockerfile: recipe.dockerfile, platforms: recipe.platforms,
            dependencyArguments: placeholders)
        let inputs = try UnstagedDigest.inputs(anonymous, references, names: names, isAnchor: true)
        add(stage: "dockerfile", inputs + [.labelled(Self.lfsMark)])
    }
}

extension ImageRecipe {
    /// Whether any stage, needed or not, may see a dependency's value other than in FROM.
    fileprivate var readsDependencyArguments: Bool {
        guard !dependencyArguments.isEmpty else { return false }
        let expander = Expander(escape: dockerfile.directives.escape)
        return dockerfile.stages.flatMap(\.instructions).contains { located in
            switch located.instruction {
            case .run where image.staged: return true
            case .arg(let arg) where arg.arguments.contains(where: { dependencyArguments[$0.key] != nil }): return true
            case .copy, .add:
                // The fields include the contents of heredocs.
                if (try? located.expanded(with: expander, dependencyArguments).used.isEmpty) != true { return true }
            default: break
            }
            return (try? expander.expand(located.original, dependencyArguments).used.isEmpty) != true
        }
    }
}
