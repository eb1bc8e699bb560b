// Decides by an issuer's rules which certificate the claims of a verified token get.

package import PKI
package import Settings

package struct LoginGrant: Sendable {
    /// Rules that a refusal explains.
    private static let explainedMax = 3

    package private(set) var subject: CertificateSubject
    package let seconds: Int64
    /// For `MeshAuthority.issue`.
    package private(set) var serialTag: [UInt8] = []

    /// - Parameter now: Unix seconds.
    package init(_ claims: TokenClaims, _ issuer: IssuerSettings, denied: DenyList, now: Int64) throws(LoginRefusal) {
        let job = JobClaims(claims, issuer.kind)
        let failed = issuer.rules.map { Self.mismatches(of: job, $0) }
        guard let index = failed.firstIndex(where: \.isEmpty) else {
            let nearest = failed.indices.sorted { failed[$0].count < failed[$1].count }.prefix(Self.explainedMax)
            let reasons = nearest.map { "for rule \($0 + 1), " + failed[$0].joined(separator: " and ") }
            throw LoginRefusal("no rule of the issuer accepts the token's claims: " + reasons.joined(separator: "; "))
        }
        let rule = issuer.rules[index]
        let name = try job.name(prefix: rule.name)
        do { subject = try CertificateSubject(name: name, role: .client, classes: [rule.buildClass]) } catch {
            throw LoginRefusal("\(error)")
        }
        seconds = rule.lifetime?.components.seconds ?? job.expectedSeconds(now: now)
        subject.job = job.certified
        guard rule.scope != .none else { return }
        let scope = job.scope(isProtected: rule.scope == .protected || job.isProtected)
        subject.scope = scope.certified(after: denied)
        serialTag = scope.serialTag
    }

    private static func mismatches(of job: JobClaims, _ rule: LoginRule) -> [String] {
        let unmet = rule.conditions.filter { condition in
            !job.claims.values(condition.claim).contains { value in condition.patterns.contains { $0.matches(value) } }
        }
        var reasons = unmet.map { job.claims.described($0.claim) }
        if let claim = job.untrustedTrigger, !rule.conditions.contains(where: { $0.claim == claim }) {
            reasons.append(job.claims.described(claim) + " (which a rule has to list)")
        }
        return reasons
    }
}
