// One option of `docker run`, read from the words of `--docker-options` by the rules of docker's flag parser (pflag).
import CommandSupport
import GoCompat

struct DockerOption {
    /// The long name, without dashes.
    let name: String
    /// The name as it was written.
    private let spelling: String
    /// Nil when the words end before it. `true` for a bare boolean.
    private let given: String?

    private static let shortNames: [Character: String] = [
        "a": "attach", "c": "cpu-shares", "d": "detach", "e": "env", "h": "hostname", "i": "interactive", "l": "label",
        "m": "memory", "p": "publish", "P": "publish-all", "q": "quiet", "t": "tty", "u": "user", "v": "volume",
        "w": "workdir",
    ]

    private static let booleans: Set = [
        "detach", "init", "interactive", "no-healthcheck", "privileged", "publish-all", "quiet", "read-only", "rm",
        "tty",
    ]

    /// Takes the next option off `words`, or several from a word such as `-it`.
    static func next(from words: inout ArraySlice<String>) throws -> [DockerOption] {
        guard let word = words.popFirst() else { return [] }
        guard word.hasPrefix("-"), word != "-", word != "--" else {
            throw UsageError(
                "--docker-options: \(word.debugDescription) is not an option. As in werf, the text is split at every "
                    + "space, also inside quotes: export a value with spaces and pass -e NAME. The command goes after --"
            )
        }
        if word.hasPrefix("--") {
            let (name, value) = goCut(word.dropFirst(2), at: "=")
            let given = value ?? (booleans.contains(name) ? "true" : words.popFirst())
            return [DockerOption(name: name, spelling: "--" + name, given: given)]
        }
        var options: [DockerOption] = []
        var letters = word.dropFirst()
        while let letter = letters.popFirst() {
            let name = shortNames[letter] ?? String(letter)
            var given: String? = "true"
            if letters.hasPrefix("=") || !booleans.contains(name) {
                given = letters.isEmpty ? words.popFirst() : String(letters.dropFirst(letters.hasPrefix("=") ? 1 : 0))
                letters = ""
            }
            options.append(DockerOption(name: name, spelling: "-\(letter)", given: given))
        }
        return options
    }

    func value() throws -> String {
        guard let given else { throw UsageError("--docker-options: \(spelling) needs a value") }
        return given
    }

    /// - Parameter form: what `read` accepts, for the error.
    func value<Value>(_ form: String, _ read: (String) -> Value?) throws -> Value {
        guard let value = read(try value()) else { throw invalid("expected \(form)") }
        return value
    }

    func isOn() throws -> Bool { try value("true or false", BooleanText.value) }

    func invalid(_ reason: String) -> UsageError {
        UsageError("--docker-options: \(spelling) \(given ?? ""): \(reason)")
    }

    func unsupported(_ advice: String) -> UsageError {
        UsageError("--docker-options: \(spelling) is not supported: \(advice)")
    }

    func ignored(_ reason: String) -> String { "--docker-options: \(spelling) has no effect: \(reason)" }
}
