// Lets every flag without a value be written as `--flag=true` or `--flag=false`, which ArgumentParser refuses.
import ArgumentParser
import CommandSupport
import FoundationEssentials

struct BooleanFlags {
    /// The part of ArgumentParser's `--experimental-dump-help` that names flags.
    private struct Dump: Decodable {
        struct Name: Decodable { let name: String }

        struct Argument: Decodable {
            let kind: String
            let names: [Name]?
        }

        struct Command: Decodable { let arguments: [Argument]? }

        let command: Command
    }

    private let names: Set<String>

    /// This takes milliseconds, so it is only for a command line that the parser has refused.
    init(of command: any ParsableCommand.Type) throws {
        let arguments =
            try JSONDecoder().decode(Dump.self, from: Data(command._dumpHelp().utf8)).command.arguments ?? []
        names = Set(arguments.filter { $0.kind == "flag" }.flatMap { $0.names ?? [] }.map { "--" + $0.name })
    }

    /// The last value of a flag counts. Throws for a value that is no boolean.
    func respelled(_ arguments: [String]) throws -> [String] {
        let flags = arguments.prefix { $0 != "--" }
        var words: [String] = []
        for word in flags {
            let name = String(word.prefix { $0 != "=" })
            guard name != word, names.contains(name) else {
                words.append(word)
                continue
            }
            let isOn = try BooleanText.parse(String(word.dropFirst(name.count + 1)), of: name)
            let inverse = "--no-" + name.dropFirst(2)
            words.removeAll { $0 == name || $0 == inverse }
            if isOn { words.append(name) } else if names.contains(inverse) { words.append(inverse) }
        }
        return words + arguments[flags.endIndex...]
    }
}
