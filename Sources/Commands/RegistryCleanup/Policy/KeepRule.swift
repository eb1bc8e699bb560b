// One entry of `cleanup.keepPolicies`, compiled, and the references that a list of them selects.
import GoCompat
package import Projects

package struct KeepRule: Sendable {
    struct Limit: Sendable {
        /// Negative: all.
        var last: Int
        var seconds: Int64?
        var isOr = false

        func isRecent(_ time: Int64, now: Int64) -> Bool { seconds.map { time > now - $0 } ?? true }
    }

    private let isTag: Bool
    private let matches: @Sendable (String) -> Bool
    private let references: Limit
    private let images: Limit

    private static let week: Int64 = 7 * 24 * 3_600
    private static let mainBranches: Set = ["main", "master", "staging", "production"]

    private static func defaults(of version: WerfVersion) -> [KeepRule] {
        [
            KeepRule(isTag: true, matches: { _ in true }, references: Limit(last: 10), images: Limit(last: 1)),
            KeepRule(
                isTag: false, matches: { _ in true }, references: Limit(last: 10, seconds: week),
                images: Limit(last: 2, seconds: week)),
            KeepRule(
                isTag: false, matches: { mainBranches.contains($0) }, references: Limit(last: -1),
                images: Limit(last: version.imagesOfMainBranches)),
        ]
    }

    /// werf's defaults for an empty list.
    package static func compile(_ policies: [KeepPolicy], for version: WerfVersion) throws(ConfigError) -> [KeepRule] {
        guard !policies.isEmpty else { return defaults(of: version) }
        return try policies.map { (policy) throws(ConfigError) in
            KeepRule(
                isTag: policy.isTag, matches: try matcher(policy), references: try limit(policy.references, last: -1),
                images: try limit(policy.images, last: 1))
        }
    }

    private static func matcher(_ policy: KeepPolicy) throws(ConfigError) -> @Sendable (String) -> Bool {
        let pattern = policy.pattern
        guard pattern.hasPrefix("/"), pattern.hasSuffix("/") else { return { $0 == pattern } }
        do {
            // No group, as in werf: `/a|b/` matches what begins with a or ends with b.
            let expression = try RegularExpression("^\(pattern.dropFirst().dropLast())$")
            return { expression.hasMatch(in: $0) }
        } catch {
            throw policy.location.error("\(pattern) is not a regular expression: \(error).", hint: "Use Go's syntax.")
        }
    }

    private static func limit(_ written: KeepPolicy.Limit?, last: Int) throws(ConfigError) -> Limit {
        guard let written else { return Limit(last: last) }
        var limit = Limit(last: written.last ?? last, isOr: written.isOr)
        if let period = written.period {
            guard let nanoseconds = GoDuration.read(period), nanoseconds >= 0 else {
                throw written.location.error(
                    "`in` must be a duration, not \(period).", hint: "The largest unit is hours: a week is 168h.")
            }
            limit.seconds = Int64(nanoseconds / GoDuration.second)
        }
        return limit
    }

    /// The selected references, newest first, each with `imagesPerReference` of the last rule that selects it.
    ///
    /// - Parameter now: unix seconds.
    static func select(_ rules: [KeepRule], in history: GitHistory, now: Int64)
        -> [(reference: GitHistory.Reference, images: Limit)]
    {
        let references = history.references.sorted {
            (-$0.time, history.positions[$0.commit] ?? 0, $1.name) < (
                -$1.time, history.positions[$1.commit] ?? 0, $0.name
            )
        }
        var limits = [Limit?](repeating: nil, count: references.count)
        for rule in rules {
            let matching = references.indices.filter {
                references[$0].isTag == rule.isTag && rule.matches(references[$0].name)
            }
            for (rank, index) in matching.enumerated() {
                let isLast = rule.references.last < 0 || rank < rule.references.last
                let isRecent = rule.references.isRecent(references[index].time, now: now)
                if rule.references.isOr ? isLast || isRecent : isLast && isRecent { limits[index] = rule.images }
            }
        }
        return zip(references, limits).compactMap { reference, limit in limit.map { (reference, $0) } }
    }
}
