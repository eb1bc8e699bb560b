// The build checks that need only the text. They cover all stages, needed or not.

import Dockerfiles

enum TextChecks {
    static func run(on file: Dockerfile, _ report: inout CheckReport) {
        for lines in file.notes.emptyContinuations {
            report.add(
                .noEmptyContinuation, at: SourceLocation(file: file.name, line: lines.upperBound),
                owner: SourceLocation(file: file.name, line: lines.lowerBound),
                "the instruction has an empty line inside: remove that line, or make it a comment")
        }
        checkKeywords(file, &report)
        var lines: [String: Int] = [:]
        for stage in file.stages {
            guard let name = stage.name else { continue }
            if let line = lines.updateValue(stage.location.line, forKey: name) {
                report.add(
                    .duplicateStageName, at: stage.location, "line \(line) already has a stage \"\(name)\": rename one")
            }
            check(name, of: stage, &report)
            checkDescription(of: [name], at: stage.location, in: file, &report)
        }
        var arguments = file.metaArgs
        for located in file.stages.lazy.flatMap(\.instructions) {
            if case .arg(let arg) = located.instruction { arguments.append(arg) }
            guard located.instruction.keyword == .maintainer else { continue }
            report.add(
                .maintainerDeprecated, at: located.location,
                "MAINTAINER is deprecated: write LABEL org.opencontainers.image.authors=NAME")
        }
        for arg in arguments { checkDescription(of: arg.arguments.map(\.key), at: arg.location, in: file, &report) }
    }

    private static func checkKeywords(_ file: Dockerfile, _ report: inout CheckReport) {
        let keywords = file.stages.flatMap {
            [($0.original, $0.location)] + $0.instructions.map { ($0.original, $0.location) }
        }
        .map { (word: String($0.prefix { !$0.isWhitespace }), location: $1) }
        let isLower =
            keywords.count { $0.word == $0.word.lowercased() } > keywords.count { $0.word == $0.word.uppercased() }
        for (word, location) in keywords {
            let wanted = isLower ? word.lowercased() : word.uppercased()
            guard word != wanted else { continue }
            report.add(
                .consistentInstructionCasing, at: location,
                "\(word) differs in case from most keywords: write \(wanted)")
        }
    }

    private static func check(_ name: String, of stage: BuildStage, _ report: inout CheckReport) {
        if name == "scratch" || name == "context" {
            report.add(.reservedStageName, at: stage.location, "\"\(name)\" has a meaning of its own: rename the stage")
        }
        let words = stage.original.split(whereSeparator: \.isWhitespace).map(String.init)
        guard let written = words.last, let link = words.dropLast().last else { return }
        if written != name {
            report.add(
                .stageNameCasing, at: stage.location, "the stage name \"\(written)\" has capitals: write \(name)")
        }
        if let wanted = ["FROM": "AS", "from": "as"][words[0]], link != wanted {
            report.add(
                .fromAsCasing, at: stage.location, "\"\(link)\" differs in case from \(words[0]): write \(wanted)")
        }
    }

    private static func checkDescription(
        of names: [String], at location: SourceLocation, in file: Dockerfile, _ report: inout CheckReport
    ) {
        guard let comment = file.notes.comments[location.line]?.last, let name = names.first,
            !names.contains(String(comment.prefix { $0 != " " }))
        else { return }
        report.add(
            .invalidDefinitionDescription, at: location,
            "the comment above does not describe \(name): begin it with that name, or end it with a line that has only #"
        )
    }
}
