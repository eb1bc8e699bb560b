// Chooses the rule of an issuer that some claims match.

package import Settings

package struct RuleChoice: Sendable {
    /// Why each rule before the chosen one does not match; all rules without a match. No reason shows what a rule expects.
    package let mismatches: [[String]]
    package let rule: LoginRule?
    /// Whether the job gets the scope of protected refs. Nil without a rule, or with one that gives no scope.
    package let isProtected: Bool?
    /// The job's name; nil also where the claims lack its parts.
    package let name: String?

    package init(_ claims: TokenClaims, _ issuer: IssuerSettings) {
        let job = JobClaims(claims, issuer.kind)
        mismatches = issuer.rules.map { Self.mismatches(of: job, $0) }.prefix { !$0.isEmpty }
        rule = issuer.rules.dropFirst(mismatches.count).first
        isProtected = rule.flatMap { rule -> Bool? in
            switch rule.scope {
            case .auto: job.isProtected
            // A node's config, or a policy that an earlier release has checked, may have one of `LoginSettings.unsafeRules`.
            case .protected: job.untrustedTrigger == nil && !rule.protectsEveryBranch(of: issuer.kind)
            case .review: false
            case .none: nil
            }
        }
        name = rule.flatMap { try? job.name(prefix: $0.name) }
    }

    private static func mismatches(of job: JobClaims, _ rule: LoginRule) -> [String] {
        let unmet = rule.conditions.filter { condition in
            !job.claims.values(condition.claim).contains { value in condition.patterns.contains { $0.matches(value) } }
        }
        var reasons = unmet.map { job.claims.described($0.claim) }
        if let claim = job.untrustedTrigger, rule.patterns(of: claim) == nil {
            reasons.append(job.claims.described(claim) + " (which a rule has to list)")
        }
        return reasons
    }
}
