// Describes a step with a cache mount, apart from its input files.
package import GoCompat
import Mirroring

/// A mount's record knows a step by its name, and compares the recipes of its runs.
package struct InputStep: Sendable {
    /// A recipe has short hashes of all that can change a step's outputs while its input files stay the same.
    package struct Recipe: Equatable, Sendable {
        package var command: UInt64 = 0
        package var platform: UInt64 = 0
        package var base: UInt64 = 0
        /// The hash of each variable's value, by the hash of its name.
        var variables: [UInt64: UInt64] = [:]
    }

    let name: UInt64
    /// It is the same for all steps that one command of a client builds.
    let build: UInt64
    package var recipe = Recipe()
    /// The user vouches that the step's tools notice a change of these files by their times.
    package var declared = IgnorePatterns()
    /// The step continues what earlier steps left in the mount.
    package var hasWriters = false
    private var variableNames: [String] = []

    /// - Parameter variables: each is `NAME=value`.
    package init(name: String, build: String, variables: [String]) {
        self.name = ShortHash.of(words: [name])
        self.build = ShortHash.of(words: [build])
        for variable in variables {
            let name = String(variable.prefix { $0 != "=" })
            variableNames.append(name)
            recipe.variables[ShortHash.of(words: [name])] = ShortHash.of(words: [variable])
        }
    }

    /// Nil if the recipes are equal.
    func difference(from earlier: Recipe) -> RenewalCause? {
        if earlier == Recipe() { return .overlap }
        if earlier.platform != recipe.platform { return .platform }
        if earlier.command != recipe.command { return .command }
        if earlier.base != recipe.base { return .base }
        guard earlier.variables != recipe.variables else { return nil }
        return .variable(
            variableNames.first { name in
                let key = ShortHash.of(words: [name])
                return earlier.variables[key] != recipe.variables[key]
            })
    }
}
