// The answer to `--call`, as text and as JSON. Except for the plan, the JSON is BuildKit's (frontend/subrequests).

import DockerfileStages
import Dockerfiles
import Images
import Reports
package import Stages

package struct CallAnswer: Sendable {
    package let lines: [String]
    package let json: String
    package private(set) var hasFindings = false
    /// Why a checked Dockerfile can't be built.
    package private(set) var error: String?
    /// For the calls of targets that link to this one. Their layers need not exist, so nothing may be built on them.
    package internal(set) var images: [FinishedImage] = []

    /// - Parameter tables: each is aligned by itself; those without rows are left out.
    init(tables: [[[String]]], json: CanonicalJSON) {
        let texts = tables.filter { !$0.isEmpty }.map { TextTable.lines($0.map { $0.map(HarmlessText.title) }) }
        lines = Array(texts.joined(separator: [""]))
        self.json = String(decoding: json.bytes, as: UTF8.self)
    }

    init(_ findings: [CheckFinding], error: String?, in source: DockerfileSource) {
        let warnings: [CanonicalJSON] = findings.map {
            .object([
                "ruleName": .text($0.rule.rawValue), "description": .text($0.rule.summary), "detail": .text($0.message),
                "location": $0.location.json,
            ])
        }
        var members: [String: CanonicalJSON] = ["warnings": .array(warnings), "sources": .array([source.json])]
        members["buildError"] = error.map {
            .object(["message": .text($0), "location": source.location(in: $0)?.json ?? .object([:])])
        }
        let isClean = findings.isEmpty && error == nil
        self.init(
            tables: [isClean ? [["The build checks found nothing."]] : findings.map { [$0.description] }],
            json: .object(members))
        hasFindings = !isClean
        self.error = error
    }

    init(targetsOf file: Dockerfile, in source: DockerfileSource) {
        var rows = [["TARGET", "DESCRIPTION"]]
        var targets = [CanonicalJSON]()
        for stage in file.stages {
            let text = file.notes.description(of: stage.name, at: stage.location)
            let isDefault = stage.index == file.stages.count - 1
            let words = [stage.name, isDefault ? "(default)" : nil].compactMap(\.self)
            if !words.isEmpty { rows.append([words.joined(separator: " "), text]) }
            targets.append(
                .sparse([
                    "name": .text(stage.name ?? ""), "default": .flag(isDefault), "description": .text(text),
                    "base": .text(stage.base), "platform": .text(stage.platform ?? ""), "location": stage.location.json,
                ]))
        }
        self.init(tables: [rows], json: .object(["targets": .array(targets), "sources": .array([source.base64])]))
    }

    init(outline: TargetParameters, notes: SourceNotes, in source: DockerfileSource) {
        typealias Parameter = TargetParameters.Parameter
        func text(_ parameter: Parameter) -> String { notes.description(of: parameter.name, at: parameter.location) }
        func json(_ parameters: [Parameter]) -> CanonicalJSON {
            .array(
                parameters.map {
                    .sparse([
                        "name": .text($0.name), "value": .text($0.value), "required": .flag($0.isRequired),
                        "description": .text(text($0)), "location": $0.location.json,
                    ])
                })
        }
        let name = outline.target.name
        let summary = notes.description(of: outline.target.name, at: outline.target.location)
        let mounts = [("SECRET", outline.secrets), ("SSH", outline.agents)].map { title, parameters in
            [[title, "REQUIRED"]] + parameters.map { [$0.name, String($0.isRequired)] }
        }
        let arguments =
            [["BUILD ARG", "VALUE", "DESCRIPTION"]] + outline.arguments.map { [$0.name, $0.value, text($0)] }
        self.init(
            tables: ([[["TARGET", "DESCRIPTION"], [name ?? "(default)", summary]], arguments] + mounts).filter {
                $0.count > 1
            },
            json: .sparse([
                "name": .text(name ?? ""), "description": .text(summary), "args": json(outline.arguments),
                "secrets": json(outline.secrets), "ssh": json(outline.agents), "sources": .array([source.base64]),
            ]))
    }
}
