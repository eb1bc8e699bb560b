// The findings of the build checks for one Dockerfile.

package import Dockerfiles
package import GoCompat
package import Stages

package struct CheckFinding: Hashable, Sendable, CustomStringConvertible {
    package let rule: CheckRule
    package let message: String
    package let location: SourceLocation

    package var description: String { "\(location.file):\(location.line): \(rule.rawValue): \(message)" }
}

package struct CheckReport: Sendable {
    private static let findingsMax = 1_000
    private static let messageLengthMax = 500
    private static let candidatesMax = 500
    private static let argument = "BUILDKIT_DOCKERFILE_CHECK"

    private let options: CheckOptions
    /// By the line of the instruction that they stand above.
    private let ownOptions: [Int: CheckOptions]
    private var found: Set<CheckFinding> = []
    private var sources: [(path: String, location: SourceLocation)] = []
    /// Set when the options have a part that is not understood. The other parts apply.
    package let optionsError: String?

    /// - Parameter bases: nil where they could not be resolved: only the rules that need none apply.
    package init(_ recipe: ImageRecipe, bases: [BaseName: BaseImage]?) {
        let file = recipe.dockerfile
        let given = recipe.givenArguments[Self.argument]
        options = given.map { CheckOptions($0) } ?? CheckOptions(comment: file.directives.check ?? "")
        ownOptions = file.notes.comments.compactMapValues {
            $0.lazy.compactMap(Directives.check).first.map(CheckOptions.init(comment:))
        }
        optionsError = options.invalid.first.map {
            "\(given == nil ? file.name + ": check" : Self.argument) has the invalid option \"\($0)\": write skip=RULES, "
                + "experimental=RULES or error=true, joined by semicolons"
        }
        TextChecks.run(on: file, &self)
        // The lowering that follows reports the errors.
        try? FromChecks(recipe).run(&self)
        if let bases { try? InstructionChecks.run(on: StageScan(recipe, bases: bases), &self) }
    }

    /// In the order of the file.
    package var findings: [CheckFinding] {
        found.sorted {
            ($0.location.line, $0.rule.rawValue, $0.message) < ($1.location.line, $1.rule.rawValue, $1.message)
        }
    }

    /// Why the build must fail, with `error=true`.
    package var failure: StagingError? {
        guard options.failsBuild, let first = findings.first else { return nil }
        let rules = Set(found.map(\.rule.rawValue)).sorted().joined(separator: ",")
        return StagingError(
            place: first.location.description,
            reason: "build checks failed, and error=true is set: fix the findings, or add skip=\(rules)")
    }

    package var needsIgnorePatterns: Bool { !sources.isEmpty }

    /// As in BuildKit, an ignore file with exceptions is not judged: they may bring back a part of any source.
    package mutating func check(ignoring patterns: IgnorePatterns) {
        guard !patterns.hasExceptions else { return }
        let ignoresAll = patterns.texts.contains(where: ["*", "**", "**/*"].contains)
        for (path, location) in sources where path == "." ? ignoresAll : patterns.matches(path) {
            add(
                .copyIgnoredFile, at: location, "the ignore file excludes \"\(path)\": remove the source or the pattern"
            )
        }
    }

    /// Each declared name costs an edit distance, so there is no hint among very many.
    static func hint(for variable: String, among declared: some Collection<String>) -> String? {
        declared.count > candidatesMax ? nil : Suggestion.hint(for: variable, in: declared.sorted(), prefix: "$")
    }

    /// A source in the main context.
    mutating func note(source: String, at location: SourceLocation) { sources.append((GoPath.clean(source), location)) }

    /// - Parameter owner: the instruction whose comments may turn the rule off, if that is not the one at `location`.
    mutating func add(
        _ rule: CheckRule, at location: SourceLocation, owner: SourceLocation? = nil,
        _ message: @autoclosure () -> String
    ) {
        guard found.count < Self.findingsMax, options.enables(rule, with: ownOptions[(owner ?? location).line]) else {
            return
        }
        found.insert(
            CheckFinding(rule: rule, message: String(message().prefix(Self.messageLengthMax)), location: location))
    }
}
