// From a node's config and a token's claims to a name, a class and a lifetime.
import Foundation
import Logging
import PKI
import Settings
import Testing

@testable import OIDC

@Suite struct `Login rules` {
    private static let github = [
        "iss": "https://token.actions.githubusercontent.com", "repository": "Acme/web_shop", "repository_id": "4711",
        "repository_owner_id": "65", "ref": "refs/heads/main", "event_name": "push", "run_id": "9", "exp": "1300",
    ]
    private static let gitlab = [
        "iss": "https://gitlab.com", "project_path": "acme/team/shop", "project_id": "20", "ref": "main",
        "ref_protected": "true", "pipeline_source": "push", "job_id": "3", "iat": "400", "exp": "4000",
    ]

    private func read(_ issuers: String, _ more: String = "", key: String = "authorityKey: a") throws
        -> [IssuerSettings]
    {
        let text = """
            name: a
            tls: {certificate: a, key: a, authority: a, \(key)}
            peers: {listen: '10.0.0.1:5090'}
            classes: [{name: ci}, {name: pr}]
            login: {issuers: [\(issuers)]}
            \(more)
            """
        let source = SettingsSource(file: "node.yaml", folder: "/", cores: 1, memory: 1 << 30) { _ in true }
        return try #require(try NodeSettings.read(text, from: source).login).issuers
    }

    private func grant(
        _ issuer: String, _ claims: [String: String], _ changes: [String: String] = [:], denied: DenyList = DenyList()
    ) throws
        -> LoginGrant
    {
        try LoginGrant(
            TokenClaims(claims.merging(changes) { $1 }.mapValues { [$0] }), read(issuer)[0], denied: denied, now: 1_000)
    }

    private let twoRules = """
        {kind: github, rules: [{class: ci, claims: {repository_owner_id: 65, ref: [refs/heads/main, 'refs/tags/v*']}}, \
        {class: pr, lifetime: 10m, claims: {repository_owner_id: 65, event_name: [push, pull_request]}}]}
        """

    @Test func `give the class of the first that matches`() throws {
        let main = try grant(twoRules, Self.github)
        #expect((main.subject.name, main.subject.classes, main.seconds) == ("github.acme.web-shop.4711", ["ci"], 7_200))
        #expect(
            main.subject.job
                == CertifiedJob(link: "https://github.com/Acme/web_shop/actions/runs/9/attempts/1", branch: "main"))
        #expect(try grant(twoRules, Self.github, ["ref": "refs/tags/v1/2"]).subject.classes == ["ci"])
        let other = try grant(twoRules, Self.github, ["ref": "refs/heads/main2"])
        #expect((other.subject.classes, other.seconds) == (["pr"], 600))
    }

    @Test(arguments: ["pull_request_target", "workflow_run", "issue_comment", "not_yet_invented"])
    func `must list an event that an outsider can cause`(_ event: String) {
        #expect(
            refusal { try grant(twoRules, Self.github, ["event_name": event]) }.hasSuffix(
                "for rule 1, `event_name` is `\(event)` (which a rule has to list); for rule 2, `event_name` is `\(event)`"
            ))
    }

    @Test func `name the claim that failed, and not what it should be`() {
        let text = refusal { try grant(twoRules, Self.github, ["repository_owner_id": "7\n"]) }
        #expect(text.contains("for rule 1, `repository_owner_id` is `7 `") && !text.contains("65"))
    }

    @Test func `end a GitLab job's certificate with its token`() throws {
        let issuer =
            "{kind: gitlab, url: 'https://gitlab.com/', rules: [{class: ci, claims: {project_path: 'acme/*', ref_protected: True}}]}"
        let found = try grant(issuer, Self.gitlab)
        #expect((found.subject.name, found.seconds) == ("gitlab.acme.team.shop.20", 3_000))
        #expect(found.subject.job?.link == "https://gitlab.com/acme/team/shop/-/jobs/3")
        #expect(try grant(issuer, Self.gitlab, ["exp": "9999999"]).seconds == 21_600)
        for (claim, value) in [
            "pipeline_source": "merge_request_event", "project_path": "acme2/shop", "project_id": "x",
        ] {
            #expect(refusal { try grant(issuer, Self.gitlab, [claim: value]) }.contains("`\(claim)` is `\(value)`"))
        }
    }

    @Test(arguments: [("true", "20", true), ("false", "20", false), ("true", "99", false)])
    func `trust a child pipeline only on a protected ref of its own project`(
        _ isProtected: String, _ project: String, _ isAccepted: Bool
    ) {
        let issuer =
            "{kind: gitlab, url: 'https://gitlab.com', rules: [{class: ci, claims: {job_project_id: 20, ref: main}}]}"
        let child = [
            "pipeline_source": "parent_pipeline", "job_project_id": "20", "project_id": project,
            "ref_protected": isProtected,
        ]
        let text = refusal { try grant(issuer, Self.gitlab, child) }
        #expect(isAccepted ? text.isEmpty : text.contains("`pipeline_source`"), "\(text)")
    }

    private static let anyGitLabJob =
        "{kind: gitlab, url: 'https://gitlab.com', rules: [{class: ci, claims: {project_path: 'acme/*', pipeline_source: '*'}}]}"
    private static let mergeRequest = [
        "pipeline_source": "merge_request_event", "ref": "fix", "ref_protected": "false",
    ]

    private func scope(_ changes: [String: String] = [:], denied: DenyList = DenyList()) throws -> String {
        try #require(try grant(Self.anyGitLabJob, Self.gitlab, changes, denied: denied).subject.scope).id
    }

    @Test func `give a repository one scope for its protected refs and one for each other ref`() throws {
        // Stores are keyed by these.
        #expect(try [scope(), scope(Self.mergeRequest)] == ["GWHWfbXmVa5T8zuP", "GWHWfbXmVa5T8zuP.XadMEi47aIJC"])
        #expect(try scope(["ref": "release", "project_path": "acme/renamed"]) == scope())
        let fork = Self.mergeRequest.merging(["job_project_id": "20", "project_id": "99"]) { $1 }
        let reviews = try [
            Self.mergeRequest, fork, ["ref": "fix", "ref_protected": "false"],
            ["pipeline_source": "merge_request_event"],
            ["ref": "fix", "ref_type": "tag", "ref_protected": "false"],
        ].map { try scope($0) }
        let prefix = try scope() + "."
        #expect(Set(reviews).count == reviews.count && reviews.allSatisfy { $0.hasPrefix(prefix) })
        #expect(
            try Set([scope(), scope(["project_id": "21"]), scope(["iss": "https://gitlab.example.com"])]).count == 3)
    }

    @Test func `keep GitHub's events that build a fork's code out of the protected scope`() throws {
        let issuer = """
            {kind: github, rules: [{class: ci, scope: protected, claims: {repository_owner_id: 65, ref: refs/heads/main, \
            event_name: '*'}}, {class: ci, claims: {repository_owner_id: 65, event_name: '*'}}]}
            """
        let changes: [[String: String]] = [
            [:], ["ref": "refs/heads/feature"], ["event_name": "pull_request_target", "actor_id": "1"],
            ["event_name": "pull_request_target", "actor_id": "2"],
            ["event_name": "pull_request", "ref": "refs/pull/7/merge"],
        ]
        let claims = Self.github.merging(["ref_protected": "true"]) { $1 }
        let ids = try changes.map { try #require(try grant(issuer, claims, $0).subject.scope).id }
        #expect(Set(ids).count == ids.count && ids.map { $0.contains(".") } == [false, true, true, true, true])
    }

    @Test(arguments: [
        ("", "", false), ("", ", ref: refs/heads/main", false), ("scope: protected,", ", ref_protected: true", false),
        ("scope: protected,", ", ref: refs/heads/main", true),
    ])
    func `count a ref on GitHub as protected only where a rule says so`(
        _ scope: String, _ claims: String, _ isProtected: Bool
    ) throws {
        let issuer = "{kind: github, rules: [{class: ci, \(scope) claims: {repository_owner_id: 65\(claims)}}]}"
        let id = try #require(try grant(issuer, Self.github, ["ref_protected": "true"]).subject.scope).id
        #expect(id.contains(".") != isProtected)
        // Feature branches could write the scope that 0.4.0 gave this repository.
        let old = JobScope(repository: ["https://token.actions.githubusercontent.com", "4711"], ref: nil, path: "")
        #expect(!id.hasPrefix(old.certified(after: DenyList()).id))
    }

    @Test func `give a protected ref the scope of a review where a rule says so`() throws {
        let issuer = Self.anyGitLabJob.replacing("class: ci", with: "class: ci, scope: review")
        #expect(try #require(try grant(issuer, Self.gitlab).subject.scope).id.hasPrefix(try scope() + "."))
    }

    @Test func `start a scope anew when one of its jobs is revoked`() throws {
        func revoking(_ changes: [String: String]) throws -> DenyList {
            let tag = try grant(Self.anyGitLabJob, Self.gitlab, changes).serialTag
            return try DenyList(
                "serial 41" + (tag + [UInt8](repeating: 7, count: 15)).map { String(format: "%02x", $0) }.joined())
        }
        let all = [[:], Self.mergeRequest, ["project_id": "21"]]
        func changed(by denied: DenyList) throws -> [Bool] {
            try all.map { try scope($0, denied: denied) != scope($0) }
        }
        #expect(try changed(by: revoking([:])) == [true, true, false])
        #expect(try changed(by: revoking(Self.mergeRequest)) == [false, true, false])
    }

    @Test(arguments: [("no", "false"), ("Off", "false"), ("'yes'", "true"), ("TRUE", "true")])
    func `read every spelling of a boolean claim`(_ written: String, _ claim: String) throws {
        let issuer =
            "{kind: gitlab, url: 'https://gitlab.com', rules: [{class: ci, claims: {project_id: 20, ref: no, ref_protected: \(written)}}]}"
        #expect(try grant(issuer, Self.gitlab, ["ref": "no", "ref_protected": claim]).subject.classes == ["ci"])
        let error = #expect(throws: SettingsError.self) {
            try read(issuer.replacing("ref_protected: \(written)", with: "ref_protected: 0"))
        }
        #expect(error.map { "\($0)".contains("node.yaml:5") && "\($0)".contains("can never match") } == true)
    }

    @Test func `are not reached by a token for another mesh`() async throws {
        let issuers = try read(
            "{kind: gitlab, url: 'https://127.0.0.1:1', rules: [{class: ci, claims: {project_id: 20}}]}")
        let verifier = TokenVerifier(audience: "ours", environment: [:], logger: Logger(label: "test"))
        #expect(verifier.replaceIssuers(by: issuers).isEmpty)
        let parts = [#"{"alg":"RS256"}"#, #"{"iss":"https://127.0.0.1:1","aud":"theirs"}"#, ""]
        let token = parts.map { Data($0.utf8).base64EncodedString() }.joined(separator: ".")
        let error = await #expect(throws: LoginRefusal.self) {
            try await verifier.grant(for: token, denied: DenyList())
        }
        #expect(error?.description.hasPrefix("the token's `aud` is `theirs`") == true)
    }

    @Test func `name a pod by its service account`() throws {
        let claims = [
            "kubernetes.io.namespace": "ci", "kubernetes.io.serviceaccount.name": "shop", "iat": "500", "exp": "1100",
        ]
        let issuer = "{kind: kubernetes, rules: [{class: ci, name: east, claims: {namespace: ci}}]}"
        let found = try grant(issuer, claims, ["kubernetes.io.pod.name": "job-1"])
        #expect((found.subject.name, found.subject.job?.link, found.seconds) == ("east.ci.shop", "ci/job-1", 600))
        #expect(
            refusal { try grant(issuer, claims, ["kubernetes.io.namespace": "x", "namespace": "ci"]) }.contains("`x`"))
    }

    @Test func `give different callers different valid names`() {
        let (long, prefix) = (String(repeating: "ab-", count: 80) + "c", String(repeating: "p", count: 20))
        let hashed = JobName.ofAccount(prefix, namespace: "ci", account: "a--b")
        let imitation = String(hashed.dropFirst(prefix.count + ".ci.".count))
        let accounts = [("ci", "a-b"), ("ci", "a.b"), ("ci.a", "b"), ("ci", imitation), ("ci", long), ("cd", long)]
        let paths = ["a/b_c", "a/b-c", "_/_", "a/.github", "ä/ö", "a/\(long)", "b/\(long)"]
        let names =
            [hashed] + accounts.map { JobName.ofAccount(prefix, namespace: $0, account: $1) }
            + paths.enumerated().map { JobName.ofRepository(prefix, path: $1, id: .max - UInt64($0)) }
        #expect(Set(names).count == names.count && names.allSatisfy { MeshName.problem($0) == nil }, "\(names)")
    }

    @Test(arguments: [
        ("a*a", "a", false), ("a*a", "aa", true), ("a*b*b", "ab", false), ("*b**c", "abbc", true), ("a", "ab", false),
        ("K", "\u{212A}", false), ("a?", "ab", false), ("", "", true), ("*a", "ab", false),
    ]) func `match by bytes and stars`(_ pattern: String, _ value: String, _ matches: Bool) {
        #expect(ClaimPattern(pattern).matches(value) == matches)
    }

    @Test(arguments: [
        ("", "needs `claims`"), ("claims: {}", "has no condition"),
        ("claims: {repository: [a/b, '**']}", "has no condition"),
        ("claims: {ref: main}", "any owner"), ("claims: {repository: 'acme*'}", "any owner"),
        ("claims: {repository: [a/b, '*/shop']}", "any owner"), ("claims: {repository_id: 1, ref: []}", "is empty"),
        ("claims: {repository_id: 1, ref: }", "a single value"), ("claims: [a]", "a mapping"),
        ("claims: {repository_id: 1}, name: a.b", "without dots"),
        ("claims: {repository_id: 1}, lifetime: 2d", "to 1d"),
    ]) func `are refused when they are too wide`(_ rest: String, _ expected: String) {
        let text = refusal { try read("{kind: github, rules: [{class: ci, \(rest)}]}") }
        #expect(text.contains(expected) && text.contains("node.yaml:5:"), "\(text)")
    }

    @Test func `are checked against the rest of the config`() {
        let wide = "anyOwner: true, rules: [{class: ci, claims: {ref: main}}]"
        #expect(refusal { try read("{kind: gitlab, url: 'https://git.example', \(wide)}") } == "")
        let mistakes = [
            "{kind: github, \(wide)}": "every user",
            "{kind: gitlab, url: 'https://gitlab.com/', \(wide)}": "every user",
            "{kind: gitlab, \(wide)}": "needs `url`", "{kind: gitlab, url: 'http://git.example', \(wide)}": "HTTPS",
            "{kind: github}": "needs `rules`", "\(twoRules), \(twoRules)": "that of an earlier issuer",
            "\(twoRules), {kind: github, url: 'https://git.example', \(wide)}": "the same names",
            twoRules.replacing("class: pr", with: "class: other"): "not a class",
        ]
        for (issuers, expected) in mistakes { #expect(refusal { try read(issuers) }.contains(expected), "\(issuers)") }
        #expect(refusal { try read(twoRules, key: "") }.contains("tls.authorityKey"))
        let pusher = "registry: {push: [{repos: [shop], who: ['client:github.acme.shop.1']}]}"
        let apart = twoRules.replacing("class: pr", with: "class: pr, name: pr")
        #expect(refusal { try read(twoRules, pusher) }.contains("several classes"))
        #expect(refusal { try read(apart, pusher) } == "")
        for name in ["client:github.acme.shop.1", "client:pr.ann.1", "class:pr"] {
            #expect(refusal { try read(apart, "administrators: ['\(name)']") }.contains("log in as `\(name)`"))
        }
        #expect(refusal { try read(apart, "administrators: ['client:pr', 'node:pr.a', 'class:ops']") } == "")
    }

    @Test func `give a certificate that has the job and is never renewed`() throws {
        let (subject, key) = (try grant(twoRules, Self.github, ["ref": "refs/heads/größe.1"]).subject, NodeKey())
        let issued = try MeshAuthority.create(name: "m", now: 1_000).issue(
            subject, to: key.publicKey, seconds: 60, now: 1_000)
        let peer = try CertifiedPeer(der: issued.der)
        #expect(peer.subject == subject && peer.subject.job?.branch == "größe.1")
        let request = try CertificateRequest(subject, key: NodeKey())
        let decision = RenewalRule.decide(
            request, from: peer, proof: try request.proof(by: key), denied: DenyList(), isListed: true, now: 1_050)
        #expect(decision == .refuse("`github.acme.web-shop.4711` is a CI job, which has to log in again"))
    }
}
