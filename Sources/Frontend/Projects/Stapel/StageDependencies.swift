// Completes the `stageDependencies` of a Stapel image by the rules of a version of werf.

extension StapelImage {
    /// A stage with only a cache version exists, and its patterns do rebuild it.
    private func hasStage(_ stage: UserStage) -> Bool { scripts[stage] != nil || !builderCacheVersion.isEmpty }

    /// The patterns of stages that the image does not have.
    package var unusedStageDependencies: [ConfigError] {
        git.flatMap { mapping in
            GitMappingList.stages.filter { mapping.stageDependencies[$0]?.isEmpty == false && !hasStage($0) }.map {
                mapping.location.error(
                    "`stageDependencies.\($0.rawValue)` has no effect, because the image has no `\($0.rawValue)` "
                        + "commands.", hint: "Remove it, or write `\($0.rawValue): []`.")
            }
        }
    }

    /// The empty lists are dropped afterwards: they only say that a stage is declared (werf's `stageDependenciesPaths`).
    mutating func completeStageDependencies(for version: WerfVersion) {
        for index in git.indices {
            var patterns = git[index].stageDependencies
            if version.hasDefaultStageDependencies {
                let undeclared = GitMappingList.stages.reversed().prefix { patterns[$0] == nil }
                for stage in undeclared where hasStage(stage) { patterns[stage] = ["**/*"] }
            }
            git[index].stageDependencies = patterns.filter { !$0.value.isEmpty }
        }
    }
}
