// Hashes what a step runs, as far as that can change the outputs that it keeps in a cache mount.
import Images
import InputTimes
import Mirroring
import Stages

/// `StepRecipe` covers a step's command, its tools, and the variables that those read. It leaves out other variables,
/// which may change with every build.
struct StepRecipe {
    /// Build tools read these without being told to.
    private static let toolVariables: Set<Substring> = ["CC", "CXX", "LD", "LDLIBS", "GOOS", "GOARCH", "CROSS_COMPILE"]

    private let order: ExecRequest
    private let work: RunWork
    private let text: String

    init(_ work: RunWork, of order: ExecRequest) {
        self.order = order
        self.work = work
        var words = work.arguments + [String(decoding: work.script ?? [], as: UTF8.self)]
        if case .stapel(let stapel) = order.work { words = stapel.commands?.items ?? [] }
        text = words.joined(separator: "\n")
    }

    /// Its working directory, and the absolute paths in the command and in the variables that count.
    var paths: [String] {
        let words = expandedText.split { $0.isWhitespace || ";&|()\"'=".contains($0) }
        return [work.workingDirectory] + words.filter { $0.hasPrefix("/") }.map(String.init)
    }

    private var expandedText: String { ([text] + variables(inScripts: [])).joined(separator: " ") }

    /// Other variables, such as the ID of a commit, change with every build and must not make a tool start over.
    private func variables(inScripts: Set<String>) -> [String] {
        let named = Set(text.split { !$0.isLetter && !$0.isNumber && $0 != "_" })
        return work.environment.filter { variable in
            let name = variable.prefix { $0 != "=" }
            return named.contains(name) || inScripts.contains(String(name)) || name.hasSuffix("FLAGS")
                || name.hasPrefix("TARGET") || Self.toolVariables.contains(name)
        }.sorted()
    }

    func step(on sources: StepSources) throws -> InputStep {
        let names = Set(work.environment.map { String($0.prefix { $0 != "=" }) })
        let scripts = try BuildScripts(in: sources.tree, command: expandedText, variables: names, open: sources.open)
        let tools = sources.toolchains + [String(sources.tree.toolsHash), String(scripts.hash)]
        let command = [text, work.workingDirectory]
        // The layer count is included because a step that was inserted below this one may be there only to touch files.
        let host = [order.programPlatform?.description ?? "", String(sources.layerCount)]
        let variables = variables(inScripts: scripts.variables)
        return InputStep(
            name: ShortHash.of(words: [order.title.description]), command: ShortHash.of(words: command),
            recipe: ShortHash.of(words: command + host + variables + tools),
            platform: ShortHash.of(words: [order.cacheNeeds.first?.job.platform ?? ""]))
    }
}
