// The build checks of the arguments in FROM. They cover all stages, needed or not.

import Dockerfiles
import Images
import Stages

struct FromChecks {
    private let recipe: ImageRecipe
    private let expander: Expander
    private let values: [String: String]
    /// Nil where a default requires a build argument, as `${A:?}` does.
    private let defaults: [String: String]?
    private let declared: Set<String>

    init(_ recipe: ImageRecipe) throws {
        self.recipe = recipe
        expander = Expander(escape: recipe.dockerfile.directives.escape)
        values = try GlobalArguments(recipe).values
        defaults = try? GlobalArguments(recipe, defaultsOnly: true).values
        declared = Set(values.keys).union(recipe.dockerfile.metaArgs.flatMap(\.arguments).map(\.key))
    }

    func run(_ report: inout CheckReport) throws {
        for stage in recipe.dockerfile.stages {
            if let defaults, let name = try? expander.word(stage.base, defaults), name != "scratch",
                (try? ImageReference(name)) == nil
            {
                report.add(
                    .invalidDefaultArgInFrom, at: stage.location,
                    "without build arguments, \(stage.base) is no image name: give its ARG a default")
            }
            var missing = try expander.expand(stage.base, values).missing
            if let platform = try stage.platform.map({ try expander.expand($0, values) }) {
                missing.formUnion(platform.missing)
                check(platform, of: stage, &report)
            }
            for name in missing.subtracting(declared).sorted() {
                report.add(
                    .undefinedArgInFrom, at: stage.location,
                    "$\(name) is not declared: "
                        + (CheckReport.hint(for: name, among: declared)
                            ?? "add an ARG before the first FROM"))
            }
        }
    }

    private func check(_ platform: Expansion, of stage: BuildStage, _ report: inout CheckReport) {
        guard platform.missing.isEmpty else { return }
        if platform.used == ["TARGETPLATFORM"], platform.text == values["TARGETPLATFORM"] {
            report.add(
                .redundantTargetPlatform, at: stage.location, "--platform=$TARGETPLATFORM is the default: remove it")
        }
        // A stage that is named after its platform is one of several, which a later FROM chooses from.
        guard platform.used.isEmpty, let fixed = Platform(platform.text, host: recipe.platforms.build),
            ![fixed.os, fixed.architecture].contains(where: (stage.name ?? "").contains)
        else { return }
        report.add(
            .fromPlatformFlagConstDisallowed, at: stage.location,
            "--platform=\(platform.text) ties the stage to one platform: pass --platform to the build instead")
    }
}
