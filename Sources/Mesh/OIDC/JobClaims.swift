// What the claims of GitHub, GitLab and Kubernetes say about a job.

import HTTPClient
import PKI
import Settings

struct JobClaims {
    /// For a token that does not tell how long its job may run.
    private static let defaultSeconds: Int64 = 2 * 3_600
    private static let secondsRange: ClosedRange<Int64> = 60...(6 * 3_600)

    private(set) var claims: TokenClaims
    private let kind: IssuerSettings.Kind

    init(_ claims: TokenClaims, _ kind: IssuerSettings.Kind) {
        self.claims = claims
        self.kind = kind
        guard kind == .kubernetes else { return }
        self.claims["namespace"] = claims["kubernetes.io.namespace"]
        self.claims["serviceaccount"] = claims["kubernetes.io.serviceaccount.name"]
    }

    /// The claim that says what started the job, if that may have been an outsider.
    var untrustedTrigger: String? {
        let known = IssuerClaims.of(kind)
        guard let trigger = known.trigger else { return nil }
        return (kind == .gitlab ? isTrustedPipeline : known.trustedTriggers.contains(claims[trigger] ?? ""))
            ? nil : trigger
    }

    private var isTrustedPipeline: Bool {
        guard let source = claims["pipeline_source"], [nil, claims["project_id"]].contains(claims["job_project_id"])
        else { return false }
        let known = IssuerClaims.of(.gitlab)
        return known.trustedTriggers.contains(source)
            || known.downstreamTriggers.contains(source) && claims["ref_protected"] == "true"
    }

    func name(prefix: String) throws(LoginRefusal) -> String {
        switch kind {
        case .github: JobName.ofRepository(prefix, path: try required("repository"), id: try number("repository_id"))
        case .gitlab: JobName.ofRepository(prefix, path: try required("project_path"), id: try number("project_id"))
        case .kubernetes:
            JobName.ofAccount(prefix, namespace: try required("namespace"), account: try required("serviceaccount"))
        }
    }

    /// GitLab's token expires at the job's timeout. The kubelet replaces a pod's token late in its life, so what is left
    /// of that says nothing.
    func expectedSeconds(now: Int64) -> Int64 {
        guard kind != .github, let end = claims.time("exp") else { return Self.defaultSeconds }
        let seconds = end - (kind == .gitlab ? now : claims.time("iat") ?? now)
        return min(max(seconds, Self.secondsRange.lowerBound), Self.secondsRange.upperBound)
    }

    var certified: CertifiedJob {
        let ref = claims["ref"] ?? ""
        switch kind {
        case .github:
            let head = claims["head_ref"] ?? ""
            let attempt = claims["check_run_id"].map { "job/" + $0 } ?? "attempts/" + (claims["run_attempt"] ?? "1")
            return CertifiedJob(
                link: Self.path(githubSite, claims["repository"], "actions/runs", claims["run_id"], attempt),
                branch: head.isEmpty ? String(ref.trimmingPrefix("refs/heads/")) : "\(head) (\(ref))")
        case .gitlab:
            // For a fork's merge request, `project_path` is the fork, wherever the job runs.
            let project = claims["job_project_path"] ?? claims["project_path"]
            return CertifiedJob(
                link: Self.path(claims["iss"].map(IssuerSettings.normalized), project, "-/jobs", claims["job_id"]),
                branch: claims["ref_type"] == "tag" ? "refs/tags/" + ref : ref)
        case .kubernetes:
            return CertifiedJob(link: Self.path(claims["namespace"], claims["kubernetes.io.pod.name"]), branch: "")
        }
    }

    /// Whether the token alone shows that the job's code was reviewed. An outsider's job never is, even where its token names
    /// a protected ref. A service account has no refs.
    var isProtected: Bool {
        switch kind {
        // GitHub's `ref_protected` is true for any ref that any ruleset covers, and no claim names the default branch.
        case .github: false
        case .gitlab: untrustedTrigger == nil && claims["ref_protected"] == "true"
        case .kubernetes: true
        }
    }

    func scope(isProtected: Bool) -> JobScope {
        func texts(_ names: String...) -> [String] { names.map { claims[$0] ?? "" } }
        let repository: [String]
        let path: String
        let ref: [String]
        switch kind {
        case .github:
            // Up to 0.4.0, any branch under a ruleset could write the scope of the ID alone.
            repository = texts("repository_id") + ["2"]
            path = claims["repository"] ?? ""
            // `pull_request_target` and comments have the default branch as their ref, whoever's code they build.
            let isOfOneReview = untrustedTrigger == nil || claims["ref"]?.hasPrefix("refs/pull/") == true
            ref = isOfOneReview ? texts("ref") : texts("ref", "event_name", "actor_id", "head_ref")
        case .gitlab:
            // A fork's merge request may run in the target project, and `project_id` is then the fork's.
            repository = [claims["job_project_id"] ?? claims["project_id"] ?? ""]
            path = claims["job_project_path"] ?? claims["project_path"] ?? ""
            ref = texts("project_id", "ref_type", "ref") + [untrustedTrigger == nil ? "" : "review"]
        case .kubernetes:
            repository = texts("namespace", "serviceaccount")
            path = repository.joined(separator: "/")
            ref = []
        }
        let issuer = IssuerSettings.normalized(claims["iss"] ?? "")
        return JobScope(repository: [issuer] + repository, ref: isProtected ? nil : ref, path: path)
    }

    /// The issuer of Enterprise Server is a path of its site, and that of GHE.com a subdomain.
    private var githubSite: String? {
        guard let host = claims["iss"].flatMap(WebAddress.init)?.hostAndPort.trimmingPrefix("token.actions.") else {
            return nil
        }
        return "https://" + (host == "githubusercontent.com" ? "github.com" : host)
    }

    /// Empty if a part is missing.
    private static func path(_ parts: String?...) -> String {
        parts.contains(nil) ? "" : parts.compactMap(\.self).joined(separator: "/")
    }

    private func required(_ name: String) throws(LoginRefusal) -> String {
        guard let value = claims[name], !value.isEmpty else { throw unusable(name) }
        return value
    }

    private func number(_ name: String) throws(LoginRefusal) -> UInt64 {
        guard let number = UInt64(try required(name)) else { throw unusable(name) }
        return number
    }

    private func unusable(_ name: String) -> LoginRefusal {
        LoginRefusal("the token's \(claims.described(name)), so it is not of the kind \(kind.rawValue)")
    }
}
