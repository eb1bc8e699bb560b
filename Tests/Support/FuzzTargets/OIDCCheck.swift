// OIDC tokens and key sets, which a node parses for callers without a certificate.
import GoCompat
import OIDC
import PKI
import Settings

private let config = """
    name: a
    tls: {certificate: a, key: a, authority: a, authorityKey: a}
    peers: {listen: '10.0.0.1:5090'}
    login:
      issuers:
        - {kind: github, rules: [{class: default, claims: {repository_owner_id: 65, event_name: 'pu*'}}]}
        - {kind: gitlab, url: 'https://a.example', rules: [{class: default, claims: {namespace_id: 72, ref: 'm*i*n'}}]}
        - {kind: kubernetes, rules: [{class: default, claims: {namespace: ci}}]}
    """
private let source = SettingsSource(file: "node.yaml", folder: "/", cores: 1, memory: 1 << 30) { _ in true }
private let issuers = (try? NodeSettings.read(config, from: source))?.login?.issuers ?? []
private let ownerClaims = [("repository_owner_id", "65"), ("namespace_id", "72"), ("kubernetes.io.namespace", "ci")]

/// The input is a token, or the lines: header, claims, key set, signature.
func checkOIDC(_ bytes: [UInt8]) throws(BrokenProperty) {
    try require(issuers.count == ownerClaims.count, "the config was not read")
    let lines = bytes.split(separator: UInt8(ascii: "\n"), maxSplits: 3, omittingEmptySubsequences: false).map(
        Array.init)
    let parts = lines + [[], [], []]
    let encoded = [parts[0], parts[1], parts[3]].map(Base64.encode).joined(separator: ".")
    let keys = KeySet(json: parts[2])
    let token: IDToken
    do { token = try IDToken(lines.count == 1 ? String(decoding: bytes, as: UTF8.self) : encoded) } catch {
        return try check(error)
    }
    if let keys { try require((try? token.requireSignature(by: keys)) == nil, "a made-up signature is accepted") }
    do { try token.requireAudience("mesh") } catch { try check(error) }
    do { try token.requireCurrent(now: 1_000) } catch { try check(error) }
    for (issuer, (claim, owner)) in zip(issuers, ownerClaims) {
        let grant: LoginGrant
        do { grant = try LoginGrant(token.claims, issuer, denied: DenyList(), now: 1_000) } catch {
            try check(error)
            try require(error.description.contains("the token's"), "a job gets no valid name: \(error)")
            continue
        }
        try require(token.claims.values(claim).contains(owner), "another owner's job is accepted")
        try require(
            grant.subject.name.hasPrefix("\(issuer.kind).") && grant.subject.job != nil, "\(grant.subject) is no job")
        try require((1...21_600).contains(grant.seconds), "a certificate lasts \(grant.seconds) s")
    }
}

private func check(_ refusal: LoginRefusal) throws(BrokenProperty) {
    let text = refusal.description.utf8
    try require(text.count < 4_096 && text.allSatisfy { $0 >= 0x20 }, "a refusal is not one short line")
}
