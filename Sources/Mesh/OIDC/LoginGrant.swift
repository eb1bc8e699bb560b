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
        let choice = RuleChoice(claims, issuer)
        guard let rule = choice.rule else {
            let failed = choice.mismatches
            let nearest = failed.indices.sorted { failed[$0].count < failed[$1].count }.prefix(Self.explainedMax)
            let reasons = nearest.map { "for rule \($0 + 1), " + failed[$0].joined(separator: " and ") }
            throw LoginRefusal("no rule of the issuer accepts the token's claims: " + reasons.joined(separator: "; "))
        }
        let name = try job.name(prefix: rule.name)
        do { subject = try CertificateSubject(name: name, role: .client, classes: [rule.buildClass]) } catch {
            throw LoginRefusal("\(error)")
        }
        seconds = rule.lifetime?.components.seconds ?? job.expectedSeconds(now: now)
        subject.job = job.certified
        guard let isProtected = choice.isProtected else { return }
        let scope = job.scope(isProtected: isProtected)
        subject.scope = scope.certified(after: denied)
        serialTag = scope.serialTag
    }
}
