// One `weft cleanup` or `weft purge`: joins the project, its git history and the registry to a run (Cleanup.md).
import BuildDriver
package import CommandOptions
import CommandSupport
import FoundationEssentials
import Git
import Images
package import Kubernetes
import MeshAccess
package import ProjectLoading
import Projects
import Publishing
import Registry
package import RegistryCleanup
import Sandbox
import SystemPackage

/// The values of the flags of the same names.
package struct CleanupOptions: Sendable {
    package var repo: RepoOptions
    package var finalRepo: String?
    package var isDryRun = false
    package var concurrency = 10
    /// Nil: what werf.yaml says.
    package var keepHours: Int?
    package var keepList: Set<String> = []
    /// Nil: no cluster is scanned.
    package var kubernetes: ScanOptions?
    /// No policy keeps anything.
    package var isPurge = false
    let vendor: VendorOptions
    let finalVendor: VendorOptions

    package init(repo: RepoOptions, vendor: VendorOptions, finalVendor: VendorOptions) {
        self.repo = repo
        self.vendor = vendor
        self.finalVendor = finalVendor
    }
}

package struct CleanupSession {
    private let opened: OpenedProject
    private let options: CleanupOptions
    private let repos: CleanupRepos
    private let rules: [KeepRule]
    private var clusters: [ClusterScan] = []
    private let environment = ProcessInfo.processInfo.environment

    private var meta: ProjectMeta { opened.project.meta }

    /// Checks flags and configuration, and sends no request.
    package init(_ opened: OpenedProject, _ options: CleanupOptions) throws {
        self.opened = opened
        self.options = options
        repos = try CleanupRepos(options.repo, finalRepo: options.finalRepo)
        let config = opened.project.meta.cleanup
        // A key that only werf 3 accepts must not make a cleanup delete more.
        let version = opened.project.isWerfVersionStated ? opened.project.werfVersion : .undecided
        rules = try KeepRule.compile(config.keepPolicies, for: version)
        if config.keepHours < 0, let location = config.keepHoursLocation {
            throw location.error("`keepImagesBuiltWithinLastNHours` must be 0 or more, not \(config.keepHours).")
        }
        if let scan = options.kubernetes, !config.disablesKubernetesPolicy, !meta.cleanupDisabled {
            clusters = try KubernetesConfigs(options.repo, environment).scans(scan) { Failure.note("Warning: " + $0) }
        }
    }

    /// - Parameter onDeleted: called concurrently.
    package func run(onDeleted: @escaping @Sendable (Deletion) -> Void) async throws -> CleanupRun.Outcome {
        let flags = options.repo
        let configuration = RegistryConfiguration.ofCleanup(flags, options.vendor)
        let client = RegistryClient(configuration)
        var run = CleanupRun(
            InventoryReader(client: client, repos: repos, concurrency: options.concurrency),
            markers: MarkerImages(
                client: client, repository: repos.primary, project: opened.project.name,
                platform: HostPlatforms.host, now: Clock.milliseconds),
            home: FilePath(BuildEnvironment.homeDirectory(flags.homeDir, environment)))
        run.onWarning = { Failure.note("Warning: " + $0) }
        run.isDryRun = options.isDryRun
        run.isPurge = options.isPurge
        run.onDeleted = onDeleted
        let started = Clock.milliseconds()
        do {
            let deleters = try VendorDeleters(
                repos, primary: options.vendor, final: options.finalVendor, client: client,
                configuration: configuration, environment: environment)
            if !options.isDryRun { try await deleters.authenticate() }
            run.deleter = deleters
            let outcome = try await run.run {
                var policy = try policy(now: started)
                policy.inUse = try await ImagesInUse(scanning: clusters, configuration)
                return policy
            }
            await recordCleanup(outcome, in: run.meta)
            try? await client.shutdown()
            return outcome
        } catch {
            try? await client.shutdown()
            throw error
        }
    }

    private func policy(now: Int64) throws -> CleanupPolicy {
        var policy = CleanupPolicy(now: now)
        policy.imageNames = opened.project.images.map(\.name)
        guard !options.isPurge else {
            policy.keepsManagedImages = false
            return policy
        }
        policy.keepList = options.keepList
        policy.keepHours = meta.cleanup.disablesRecentPolicy ? 0 : options.keepHours ?? meta.cleanup.keepHours
        if meta.cleanupDisabled {
            policy.keepsAllImages = true
            policy.keepsManagedImages = false
        } else if !meta.gitHistoryBasedCleanupDisabled {
            policy.git = GitPolicy(history: try history(), rules: rules)
        }
        return policy
    }

    private func history() throws -> GitHistory {
        let fetches = meta.allowFetchOriginBranchesAndTags
        guard let repository = opened.git?.repository else {
            throw CleanupError("cleanup needs the project's git history: run it in the repository")
        }
        guard let origin = try repository.originHistory(fetches: fetches, unshallows: meta.allowUnshallow) else {
            throw CleanupError(
                "the repository is a shallow clone, and cleanup needs the whole history: run `git fetch --unshallow`, or "
                    + "allow the fetch with gitWorktree.allowFetchOriginBranchesAndTags and gitWorktree.allowUnshallow")
        }
        guard origin.references.contains(where: { !$0.isTag }) else {
            throw CleanupError(
                "\(fetches ? "origin has no branch" : "the clone has no branch of origin"), so the git history would keep "
                    + "no image: \(fetches ? "push" : "fetch") the branches, or set cleanup.disableGitHistoryBasedPolicy"
            )
        }
        return try GitHistory(
            references: origin.references.map {
                .init(name: $0.name, isTag: $0.isTag, commit: $0.commit, time: $0.time)
            },
            commits: origin.commits.map { .init(id: $0.id, time: $0.time, parents: $0.parents) })
    }

    /// werf reads this tag, and warns of a repo that has not been cleaned for two weeks.
    private func recordCleanup(_ outcome: CleanupRun.Outcome, in metaRepo: MetaRepo) async {
        guard !options.isDryRun, !options.isPurge, !meta.cleanupDisabled, outcome.failures.isEmpty,
            !outcome.plan.inventory.primary.tags.isEmpty
        else { return }
        do {
            try await metaRepo.ensureMarker()
            try await metaRepo.markers.put("cleanup", labels: ["lastcleanuptimestamp": "\(Clock.milliseconds())"])
        } catch { Failure.note("Warning: the tag cleanup was not written: \(error)") }
    }
}

extension RegistryConfiguration {
    static func ofCleanup(_ flags: RepoOptions, _ vendor: VendorOptions) -> RegistryConfiguration {
        var configuration = ofCommand(
            dockerConfig: flags.dockerConfig, allowsPlainHTTP: flags.insecureRegistry,
            skipsTLSVerification: flags.skipTlsVerifyRegistry
        ) { Failure.note("Warning: " + $0) }
        configuration.hosts = configuration.hosts.withoutMirrors
        configuration.warn = { Failure.note("Warning: " + $0) }
        configuration.rateLimitWaits = RateLimitWaits(
            timeout: vendor.rateLimitTimeout, deadline: configuration.now() + CleanupID.deletionTimeMax)
        return configuration.withIdentity(ClientIdentity(mesh: flags.mesh))
    }
}

extension CleanupRepos {
    package init(_ flags: RepoOptions, finalRepo: String?) throws {
        func repository(_ flag: String, _ text: String) throws -> RepositoryName {
            do { return try RepositoryName(text) } catch { throw UsageError("\(flag)=\(text): \(error)") }
        }
        guard flags.repo != ":local" else {
            throw UsageError("--repo must name a registry's repository; `weft host cleanup` cleans this host's store")
        }
        self.init(
            primary: try repository("--repo", flags.repo),
            final: try finalRepo.map { try repository("--final-repo", $0) },
            service: try flags.metaRepository { _ in },
            caches: try flags.cacheRepo.map { try repository("--cache-repo", $0) })
    }
}
