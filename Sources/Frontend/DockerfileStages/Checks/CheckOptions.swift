// The value of `# check=` and of `BUILDKIT_DOCKERFILE_CHECK`: `skip=RULES;experimental=RULES;error=BOOLEAN`.

import GoCompat

struct CheckOptions {
    private var skipped: Set<String> = []
    private var experimental: Set<String> = []
    private(set) var failsBuild = false
    /// The parts that were not understood.
    private(set) var invalid: [String] = []

    /// Unknown rules are accepted: a newer BuildKit may have them.
    init(_ text: String) {
        for part in text.filter({ !$0.isWhitespace }).split(separator: ";") {
            switch goCut(part, at: "=") {
            case ("skip", let rules?): skipped.formUnion(rules.split(separator: ",").map(String.init))
            case ("experimental", let rules?): experimental.formUnion(rules.split(separator: ",").map(String.init))
            case ("error", let value?) where goBool(value) != nil: failsBuild = goBool(value) == true
            default: invalid.append(String(part))
            }
        }
    }

    /// Of a comment, where a remark may follow the options after a space.
    init(comment: String) {
        self.init(goCut(comment.replacing("; ", with: ";").replacing(", ", with: ","), at: " ").before)
    }

    /// - Parameter own: the options of one instruction.
    func enables(_ rule: CheckRule, with own: CheckOptions?) -> Bool {
        let lists = [self, own].compactMap { rule.isExperimental ? $0?.experimental : $0?.skipped }
        return lists.contains { $0.contains("all") || $0.contains(rule.rawValue) } == rule.isExperimental
    }
}
