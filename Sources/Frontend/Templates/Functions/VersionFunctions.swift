// Defines the template functions `semver` and `semverCompare`.

enum VersionFunctions {
    static func addVersions(_ table: inout [String: TemplateFunction]) {
        table.add("semver", 1) { (call) throws(FunctionFailure) in .object(try version(call, 0)) }
        table.add("semverCompare", 2) { (call) throws(FunctionFailure) in
            let text = try call.string(0)
            try call.budget.spend(steps: text.utf8.count)
            guard let range = VersionRange(text) else {
                throw FunctionFailure("\(GoQuote.quote(text)) is not a version constraint such as \">=1.2 <3 || 4.x\".")
            }
            return .bool(range.allows(try version(call, 1)))
        }
    }

    private static func version(_ call: TemplateCall, _ index: Int) throws(FunctionFailure) -> SemanticVersion {
        let text = try call.string(index)
        guard text.utf8.count <= SemanticVersion.maximumBytes else {
            throw FunctionFailure("a version can't be longer than \(SemanticVersion.maximumBytes) bytes.")
        }
        guard let version = SemanticVersion(text) else {
            throw FunctionFailure("\(GoQuote.quote(text)) is not a semantic version such as 1.2.3.")
        }
        return version
    }
}
