// How the registries of --repo and --final-repo delete; the flags are werf's, but for -api-url and --rate-limit-timeout.
import ArgumentParser
import RegistryCleanup
import WerfFlags

struct RepoVendorFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Registry implementation of --repo: ecr, acr, default, dockerhub, gcr, github, gitlab, harbor or quay "
                + "(default: by its host).", valueName: "name"))
    var repoContainerRegistry: String?

    @Option(
        help: ArgumentHelp(
            "Address of the API that deletes in --repo, for ecr, dockerhub and github (default: the vendor's).",
            valueName: "url"))
    var repoApiUrl: String?

    @Option(help: ArgumentHelp("Docker Hub user for --repo.", valueName: "name"))
    var repoDockerHubUsername: String?

    @Option(help: ArgumentHelp("Docker Hub password or access token for --repo.", valueName: "secret"))
    var repoDockerHubPassword: String?

    @Option(help: ArgumentHelp("Docker Hub JWT for --repo.", valueName: "token"))
    var repoDockerHubToken: String?

    @Option(help: ArgumentHelp("GitHub token for --repo.", valueName: "token"))
    var repoGithubToken: String?

    @Option(
        help: ArgumentHelp("Longest wait of a request for a rate limit to reset (default: 15m).", valueName: "time"),
        transform: HostSizes.seconds)
    var rateLimitTimeout: Int64?

    var options: VendorOptions {
        var options = VendorOptions(flag: "--repo")
        options.containerRegistry = repoContainerRegistry
        options.apiURL = repoApiUrl
        options.dockerHubUsername = repoDockerHubUsername
        options.dockerHubPassword = repoDockerHubPassword
        options.dockerHubToken = repoDockerHubToken
        options.githubToken = repoGithubToken
        if let rateLimitTimeout { options.rateLimitTimeout = .seconds(rateLimitTimeout) }
        return options
    }
}

struct VendorFlags: ParsableArguments {
    @OptionGroup(title: "Registry APIs") var repo: RepoVendorFlags

    @Option(
        help: ArgumentHelp(
            "Registry implementation of --final-repo: ecr, acr, default, dockerhub, gcr, github, gitlab, harbor or quay "
                + "(default: by its host).", valueName: "name"))
    var finalRepoContainerRegistry: String?

    @Option(
        help: ArgumentHelp(
            "Address of the API that deletes in --final-repo, for ecr, dockerhub and github (default: the vendor's).",
            valueName: "url"))
    var finalRepoApiUrl: String?

    @Option(help: ArgumentHelp("Docker Hub user for --final-repo.", valueName: "name"))
    var finalRepoDockerHubUsername: String?

    @Option(help: ArgumentHelp("Docker Hub password or access token for --final-repo.", valueName: "secret"))
    var finalRepoDockerHubPassword: String?

    @Option(help: ArgumentHelp("Docker Hub JWT for --final-repo.", valueName: "token"))
    var finalRepoDockerHubToken: String?

    @Option(help: ArgumentHelp("GitHub token for --final-repo.", valueName: "token"))
    var finalRepoGithubToken: String?

    static let environment = repoEnvironment + [EnvironmentFlag("--rate-limit-timeout", .text)]

    /// What follows a repo's name in the names of its flags.
    static let suffixes = [
        "container-registry", "api-url", "docker-hub-username", "docker-hub-password", "docker-hub-token",
        "github-token",
    ]

    private static let repoEnvironment = ["--repo-", "--final-repo-"].flatMap { prefix in
        suffixes.map { EnvironmentFlag(prefix + $0, .text) }
    }

    var primary: VendorOptions { repo.options }

    var final: VendorOptions {
        var options = VendorOptions(flag: "--final-repo")
        options.containerRegistry = finalRepoContainerRegistry
        options.apiURL = finalRepoApiUrl
        options.dockerHubUsername = finalRepoDockerHubUsername
        options.dockerHubPassword = finalRepoDockerHubPassword
        options.dockerHubToken = finalRepoDockerHubToken
        options.githubToken = finalRepoGithubToken
        return options
    }
}
