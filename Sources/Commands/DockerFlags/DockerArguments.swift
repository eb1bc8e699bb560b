// Reads a command line in docker's syntax, that of Go's pflag, and spells it in the one way that any parser takes.
import CommandSupport
import GoCompat
import Templates

/// An unknown flag, or a value that is missing or of the wrong type.
package struct DockerSyntaxError: Error, CustomStringConvertible {
    package let description: String
}

package struct DockerArguments: Sendable {
    /// Supported flags as `--name` or `--name=value`, never with an empty value; then `--` and the operands.
    package private(set) var canonical: [String] = []
    /// The long names of the flags that were written, even as `=false`: they override the environment.
    package let given: Set<String>
    /// One for each ignored flag.
    package private(set) var warnings: [String] = []

    /// - Parameter words: what follows `docker build`.
    package init(_ words: [String]) throws {
        var scanner = FlagScanner(rest: words[...])
        try scanner.scan()
        given = Set(scanner.values.keys)
        guard !scanner.asksForHelp else {
            canonical = ["--help"]
            return
        }
        for flag in DockerFlagTable.rows {
            guard let written = scanner.values[flag.name] else { continue }
            try add(flag, written)
        }
        canonical += ["--"] + scanner.operands
    }

    private mutating func add(_ flag: DockerFlag, _ written: [String]) throws {
        guard flag.kind != .nonEmptyList || !written.contains("") else {
            throw DockerSyntaxError(description: "\(flag.name) has an empty value: write one, or remove the flag")
        }
        let repeats = flag.kind == .list || flag.kind == .nonEmptyList
        let values = (repeats ? written : written.suffix(1)).filter { !$0.isEmpty && !flag.isNeutral($0) }
        guard !values.isEmpty else { return }
        switch flag.treatment {
        case .supported: canonical += values.map { flag.kind == .boolean ? flag.name : flag.name + "=" + $0 }
        case .ignored(let reason): warnings.append("\(flag.name) has no effect: \(reason)")
        case .refused(let advice): throw UsageError("\(flag.name) is not supported: \(advice)")
        }
    }
}

/// Works on scalars: as a `Character`, `=` would merge with a combining mark that begins the value.
private struct FlagScanner {
    typealias Scalars = Substring.UnicodeScalarView

    var rest: ArraySlice<String>
    /// By long name, in the order written.
    var values: [String: [String]] = [:]
    var operands: [String] = []
    var asksForHelp = false

    mutating func scan() throws(DockerSyntaxError) {
        while !asksForHelp, let word = rest.popFirst() {
            let scalars = word[...].unicodeScalars
            if word == "--" {
                operands += rest
                return
            } else if scalars.starts(with: "--".unicodeScalars) {
                try long(scalars)
            } else if scalars.first == "-", word != "-" {
                try shorts(scalars.dropFirst())
            } else {
                operands.append(word)
            }
        }
    }

    private mutating func long(_ word: Scalars) throws(DockerSyntaxError) {
        let (name, value) = goCut(String(word), at: "=")
        asksForHelp = name == "--help"
        guard !asksForHelp else { return }
        guard let flag = DockerFlagTable.rows.first(where: { $0.name == name }) else {
            let near = nearestName(to: name, among: DockerFlagTable.rows.map(\.name))
            throw unknown(name, advice: near.map { "did you mean \($0)?" })
        }
        try take(flag, attached: value)
    }

    /// Booleans, then at most one flag that takes the rest of the word or the next word.
    private mutating func shorts(_ word: Scalars) throws(DockerSyntaxError) {
        var letters = word
        while let letter = letters.popFirst() {
            asksForHelp = letter == "h"
            guard !asksForHelp else { return }
            guard let flag = DockerFlagTable.rows.first(where: { $0.short == Character(letter) }) else {
                throw unknown("-\(letter)", advice: nil)
            }
            if letters.first == "=" { return try take(flag, attached: String(letters.dropFirst())) }
            if flag.kind != .boolean { return try take(flag, attached: letters.isEmpty ? nil : String(letters)) }
            try take(flag, attached: nil)
        }
    }

    /// The next word is the value even if it begins with a dash.
    private mutating func take(_ flag: DockerFlag, attached: String?) throws(DockerSyntaxError) {
        guard let value = attached ?? (flag.kind == .boolean ? "true" : rest.popFirst()) else {
            throw DockerSyntaxError(description: "\(flag.name) needs a value: write one after it")
        }
        guard let normal = flag.kind == .boolean ? BooleanText.value(value)?.description : value else {
            throw DockerSyntaxError(description: "\(flag.name)=\(value): must be true or false")
        }
        values[flag.name, default: []].append(normal)
    }

    private func unknown(_ name: String, advice: String?) -> DockerSyntaxError {
        DockerSyntaxError(description: "unknown flag \(name); " + (advice ?? "see weft docker build --help"))
    }
}
