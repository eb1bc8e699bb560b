// A row of the table of werf's flags: what some of weft's commands do with one flag.

struct WerfFlag: Sendable {
    enum Treatment: Sendable {
        /// The command declares the flag, and reads its variables.
        case works
        /// The result does not depend on it: a warning.
        case ignored
        /// werf's result would be another: an error.
        case refused
    }

    let name: String
    let kind: EnvironmentFlag.Kind
    let aliases: [String]
    /// The only values that work; empty if the command checks them.
    let values: [String]
    /// Nil for the one that is named after the flag.
    private let variables: [String]?

    var treatment = Treatment.works
    /// Those of werf's commands with this flag to which the row applies.
    var commands: WerfCommands = []
    /// Whether it also applies to commands that have the flag neither in werf nor in weft. Releases accepted these
    /// flags on every command. Their variables are not read there.
    var isGlobal = false
    /// Why, or what to do instead; the end of a sentence.
    var advice = ""

    init(
        _ name: String, _ kind: EnvironmentFlag.Kind = .text, or aliases: String..., variables: [String]? = nil,
        values: [String] = []
    ) {
        self.name = name
        self.kind = kind
        self.aliases = aliases
        self.variables = variables
        self.values = values
    }

    func isNamed(_ word: String) -> Bool { word == name || aliases.contains(word) }

    /// The variables from which werf reads it.
    var environment: EnvironmentFlag {
        variables.map { EnvironmentFlag(name, kind, names: $0) } ?? EnvironmentFlag(name, kind)
    }
}

extension WerfFlag: ExpressibleByStringLiteral {
    /// A flag with one value, one name and the usual variable.
    init(stringLiteral name: String) { self.init(name, .text) }
}
