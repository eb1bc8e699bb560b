// One flag of `docker build`: how it is written, and what weft does with it.

package struct DockerFlag: Sendable {
    package enum Kind: Sendable {
        /// Takes a value only after `=`.
        case boolean
        /// The last value counts; an empty one is the default.
        case single
        /// Empty values are skipped.
        case list
        /// An empty value is an error, as in buildx: it is mostly a variable that was not set.
        case nonEmptyList
    }

    package enum Treatment: Sendable, Equatable {
        /// The command declares it.
        case supported
        /// The image is the same without it.
        case ignored(reason: String)
        case refused(advice: String)
    }

    /// With its two dashes.
    package let name: String
    package let short: Character?
    package let kind: Kind
    package let treatment: Treatment
    /// Whether a value asks for what weft does anyway, and is dropped silently. Booleans are `true` or `false`.
    let isNeutral: @Sendable (String) -> Bool

    init(
        _ name: String, _ short: Character? = nil, _ kind: Kind, _ treatment: Treatment = .supported,
        unless isNeutral: (@Sendable (String) -> Bool)? = nil
    ) {
        self.name = name
        self.short = short
        self.kind = kind
        self.treatment = treatment
        self.isNeutral = isNeutral ?? { kind == .boolean && $0 == "false" }
    }
}
