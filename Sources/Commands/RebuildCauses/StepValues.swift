// Names and hashes the inputs of a stage's cache key, other than files and earlier stages.

import Digests
import Images
import MeshProtocol
import Projects
import Stages

struct StepValues {
    typealias Value = ImageFingerprint.Value

    /// The labels of `StepInputs` that are compared in other ways.
    private static let skipped: Set = ["step", "below", "from", "files", "environment", "revised"]
    /// Users' words for the other labels, where they differ.
    private static let names = [
        "arguments": "command", "script": "heredoc", "inline": "heredoc", "directory": "working directory",
        "mount": "mounts",
        "url": "downloaded file", "repository": "git repository", "order": "sources", "hosts": "extra hosts",
    ]

    private let arguments: [String: String]
    /// The names that ENV or a base image sets. All others come from ARG.
    private var variables: Set<String> = []
    /// By `NAME=value`: the steps of an image repeat most of these.
    private var hashed: [String: Value] = [:]

    init(_ stages: [Stage], of image: ProjectImage) {
        arguments = Dictionary((image.dockerfile?.args ?? []).map { ($0.name, $0.value) }) { $1 }
        for stage in stages {
            for case .environment(let name, _) in stage.changes { variables.insert(name) }
            if case .base(let base) = stage.work {
                variables.formUnion(base.config.config.environment.pairs.map(\.name))
            }
        }
    }

    mutating func values(ofInstruction stage: Stage) throws -> [Value] {
        // werf's rule for a staged instruction leaves inputs out.
        let rule =
            try stage.publicity == .step
            ? stage.rule : stage.origins.map { try StepDigests.rule(of: stage.work, $0) { _ in "" } }
        var settings = ["cacheVersion": [stage.origins?.salt?.hex ?? ""], "platform": [rule?.platform ?? ""]]
        for input in rule?.inputs ?? [] where !Self.skipped.contains(input.label) {
            settings[Self.names[input.label] ?? input.label, default: []] += input.texts.dropFirst()
        }
        if !stage.work.changesFiles { settings["image config"] = [stage.history ?? stage.title.text] }
        guard let process = stage.work.process else { return Self.values(settings) + arguments(in: stage.title.text) }
        return Self.values(settings) + process.environment.map { variable($0) }
    }

    static func values(ofStapel stage: Stage, dependencies: [String]) -> [Value] {
        var settings = ["stageDependencies": dependencies]
        // Those are checksums of files.
        for input in stage.rule.inputs where !["stageDependencies ", "patch "].contains(where: input.label.hasPrefix) {
            let label = ["from", "latest base"].contains(input.label) ? "base image" : input.label
            settings[label, default: []] += input.texts
        }
        return values(settings)
    }

    private static func values(_ settings: [String: [String]]) -> [Value] {
        settings.filter { !$1.allSatisfy(\.isEmpty) }.sorted { $0.key < $1.key }.map { Value(.setting, $0, $1) }
    }

    private mutating func variable(_ entry: String) -> Value {
        if let known = hashed[entry] { return known }
        let name = String(decoding: entry.utf8.prefix { $0 != UInt8(ascii: "=") }, as: UTF8.self)
        let isArgument = !variables.contains(name) || arguments[name].map { "\(name)=\($0)" } == entry
        let value = Value(isArgument ? .argument : .variable, name, [entry])
        hashed[entry] = value
        return value
    }

    /// The given arguments that a text names as `$NAME` or `${NAME`.
    private func arguments(in text: String) -> [Value] {
        let names = text.split(separator: "$").dropFirst().map { rest in
            String(rest.drop { $0 == "{" }.prefix { $0.isLetter || $0.isNumber || $0 == "_" })
        }
        return Set(names).sorted().compactMap { name in arguments[name].map { Value(.argument, name, [$0]) } }
    }
}

extension DigestRuleInput {
    fileprivate var texts: [String] { words.compactMap { if case .text(let text) = $0 { text } else { nil } } }
}
