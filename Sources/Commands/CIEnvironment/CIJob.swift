// What a job of a CI system sets for weft and werf, and where it logs in (CIEnv.md).
import HTTPClient
package import Registry

package enum CISystem: String, CaseIterable, Sendable {
    case gitlab
    case github
}

package struct CIJob: Sendable {
    package struct Variable: Equatable, Sendable {
        package let name: String
        /// Empty: the job has nothing to set it to.
        package let value: String
        /// The job already has a value, which stays.
        package var isKept = false
        package var isSecret = false

        package var isSet: Bool { !isKept && !value.isEmpty }
    }

    package struct Section: Equatable, Sendable {
        package let title: String
        package let variables: [Variable]
    }

    private let system: CISystem
    private let environment: [String: String]
    package var setsColorMode = true

    package init(_ system: CISystem, environment: [String: String]) {
        self.system = system
        self.environment = environment
    }

    private subscript(name: String) -> String { environment[name] ?? "" }

    /// Nil on github.com. The token of Enterprise Server or GHE.com must reach neither ghcr.io nor the API that cleanup calls.
    private var enterpriseHost: String? {
        let url = self["GITHUB_SERVER_URL"].lowercased()
        let host = WebAddress(url)?.hostAndPort ?? url
        return ["", "github.com"].contains(host) ? nil : host
    }

    private var githubRegistry: String { enterpriseHost.map { "containers." + $0 } ?? "ghcr.io" }

    /// Whether the default repo is named after the project of werf.yaml.
    package var needsProjectName: Bool {
        system == .github && self["WERF_REPO"].isEmpty && !self["GITHUB_REPOSITORY"].isEmpty
    }

    /// The job's token for the system's own registry; nil when it has none.
    package func login() throws(LoginError) -> RegistryLogin? {
        let (server, user, token) =
            switch system {
            case .gitlab: (self["CI_REGISTRY_IMAGE"], "gitlab-ci-token", self["CI_JOB_TOKEN"])
            case .github: (githubRegistry, self["GITHUB_ACTOR"], self["GITHUB_TOKEN"])
            }
        guard !server.isEmpty, !user.isEmpty, !token.isEmpty else { return nil }
        return try RegistryLogin(server: LoginServer(server), user: user, password: token)
    }

    /// werf's variables, in its order.
    ///
    /// - Parameter project: nil without a werf.yaml.
    package func sections(dockerConfig: String, project: String?) -> [Section] {
        let docker = ["DOCKER_CONFIG", "WERF_DOCKER_CONFIG"].map { Variable(name: $0, value: dockerConfig) }
        return [Section(title: "DOCKER CONFIG", variables: docker)] + (system == .gitlab ? gitlab : github(project))
    }

    private var gitlab: [Section] {
        let image = self["CI_REGISTRY_IMAGE"]
        let chosen = self["WERF_REPO"]
        var repo = [unlessSet("WERF_REPO", image)]
        if !image.isEmpty, chosen.isEmpty || chosen.prefix(while: { $0 != "/" }) == image.prefix(while: { $0 != "/" }) {
            repo.append(unlessSet("WERF_REPO_CONTAINER_REGISTRY", "gitlab"))
        }
        let deploy =
            [unlessSet("WERF_ENV", self["CI_ENVIRONMENT_SLUG"])]
            + annotations(url: self["CI_PROJECT_URL"], commit: self["CI_COMMIT_SHA"], tag: self["CI_COMMIT_TAG"]) + [
                annotation("GITLAB_CI_PIPELINE_URL", "gitlab.ci.werf.io/pipeline-url", self["CI_PIPELINE_URL"]),
                annotation("GITLAB_CI_JOB_URL", "gitlab.ci.werf.io/job-url", self["CI_JOB_URL"]),
            ]
        // As in werf: GitLab after 12.1.3 and before 12.2 does not show colors.
        let version = self["CI_SERVER_VERSION"].split { !$0.isNumber }.prefix(3).compactMap { Int($0) }
        let lacksColors = version.count == 3 && version.starts(with: [12, 1]) && version[2] > 3
        return [
            Section(title: "REPO", variables: repo), Section(title: "DEPLOY", variables: deploy),
            other(hasColors: !lacksColors),
        ]
    }

    private func github(_ project: String?) -> [Section] {
        let repository = self["GITHUB_REPOSITORY"]
        let run = self["GITHUB_RUN_ID"]
        let repo = project.map { "\(githubRegistry)/\(repository.lowercased())/\($0)" }
        let server = self["GITHUB_SERVER_URL"].isEmpty ? "https://github.com" : self["GITHUB_SERVER_URL"]
        let url = repository.isEmpty ? "" : "\(server)/\(repository)"
        let tag = self["GITHUB_REF_TYPE"] == "tag" ? self["GITHUB_REF_NAME"] : ""
        let runURL = url.isEmpty || run.isEmpty ? "" : "\(url)/actions/runs/\(run)"
        let deploy =
            annotations(url: url, commit: self["GITHUB_SHA"], tag: tag)
            + [annotation("GITHUB_ACTIONS_RUN_URL", "github.ci.werf.io/workflow-run-url", runURL)]
        var token = unlessSet("WERF_REPO_GITHUB_TOKEN", enterpriseHost == nil ? self["GITHUB_TOKEN"] : "")
        token.isSecret = true
        return [
            Section(title: "REPO", variables: [unlessSet("WERF_REPO", repo ?? "")]),
            Section(title: "DEPLOY", variables: deploy), Section(title: "CLEANUP", variables: [token]),
            other(hasColors: true),
        ]
    }

    private func annotations(url: String, commit: String, tag: String) -> [Variable] {
        [
            annotation("WERF_RELEASE_CHANNEL", "werf.io/release-channel", self["TRDL_USE_WERF_GROUP_CHANNEL"]),
            annotation("PROJECT_GIT", "project.werf.io/git", url),
            annotation("CI_COMMIT", "ci.werf.io/commit", commit), annotation("CI_GIT_TAG", "ci.werf.io/tag", tag),
        ]
    }

    private func other(hasColors: Bool) -> Section {
        let colors = setsColorMode ? [unlessSet("WERF_LOG_COLOR_MODE", hasColors ? "on" : "off")] : []
        return Section(
            title: "OTHER",
            variables: colors + [
                unlessSet("WERF_LOG_PROJECT_DIR", "1"), unlessSet("WERF_ENABLE_PROCESS_EXTERMINATOR", "1"),
                unlessSet("WERF_LOG_TERMINAL_WIDTH", "130"),
            ])
    }

    private func unlessSet(_ name: String, _ value: String) -> Variable {
        Variable(name: name, value: value, isKept: !self[name].isEmpty)
    }

    private func annotation(_ name: String, _ key: String, _ value: String) -> Variable {
        Variable(name: "WERF_ADD_ANNOTATION_" + name, value: value.isEmpty ? "" : key + "=" + value)
    }
}
