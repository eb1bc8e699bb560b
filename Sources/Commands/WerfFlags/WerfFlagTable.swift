// Every flag of werf 2.88's and 3.17's commands that weft has too, hidden ones included (cmd/werf; WerfFlags.md).
import BuildDriver

enum WerfFlagTable {
    /// At most one row for a flag and a command.
    static let rows: [WerfFlag] = [project, repo, log, building, cleaning, host, moving, others].flatMap { $0.joined() }

    /// Whether a job sets the flag's variable for another of weft's commands, or `ci-env` does: it gets no warning.
    static func isJobWide(_ flag: WerfFlag) -> Bool {
        flag.name == "--log-project-dir" || rows.contains { $0.treatment == .works && $0.name == flag.name }
    }

    private static let devMode: [WerfFlag] = [
        WerfFlag("--dev", .isSet), "--dev-branch", WerfFlag("--dev-ignore", .list),
        WerfFlag("--loose-giterminism", .isSet),
    ]
    private static let platform = WerfFlag("--platform", variables: ["WERF_PLATFORM", "DOCKER_DEFAULT_PLATFORM"])

    private static let project: [[WerfFlag]] = [
        works(.withProject, ["--dir", "--git-work-tree", "--config", "--config-templates-dir", "--env"]),
        works(.withProject, ["--giterminism-config"] + devMode),
        ignored([.hostCleanup, .synchronization], devMode),
        works(.withProject - .includes, ["--config-render-path", WerfFlag("--debug-templates", .isSet)]),
        works(.withProject - .named("includes update"), [WerfFlag("--allow-includes-update", .isSet)]),
        works(.withProject - .config, [platform]),
        works([.withRepo - .deleting, .includes, .migrate], [WerfFlag("--ssh-key", .list)]),
        works([.building, .stageImage], [WerfFlag("--virtual-merge", .isSet)]),
        works(.building, [WerfFlag("--skip-image-spec-stage", .isSet)]),
        ignored([], [WerfFlag("--ssh-key", .list), WerfFlag("--skip-image-spec-stage", .isSet)], isGlobal: true),
        works([.build, .cleanup, .stagesCopy], [WerfFlag("--project-name", or: "-N")]),
        works(.named("includes ls-files"), [WerfFlag("--filter", variables: ["WERF_INCLUDES_LIST_FILTER"])]),
    ]

    private static let dockerConfig = WerfFlag("--docker-config", variables: ["WERF_DOCKER_CONFIG", "DOCKER_CONFIG"])
    private static let insecure = WerfFlag("--insecure-registry", .isSet)
    private static let registry: [WerfFlag] = [
        WerfFlag("--skip-tls-verify-registry", .isSet), WerfFlag("--container-registry-mirror", .list),
    ]
    private static let kubeconfig: [WerfFlag] = [
        WerfFlag("--kube-config", variables: ["WERF_KUBE_CONFIG", "WERF_KUBECONFIG", "KUBECONFIG"]),
        WerfFlag(
            "--kube-config-base64",
            variables: ["WERF_KUBE_CONFIG_BASE64", "WERF_KUBECONFIG_BASE64", "KUBECONFIG_BASE64"]),
    ]
    private static let vendors = ofBothRepos(
        "container-registry", "docker-hub-username", "docker-hub-password", "docker-hub-token", "github-token")

    private static let repo: [[WerfFlag]] = [
        works(.withRepo, ["--repo", WerfFlag("--secondary-repo", .list), WerfFlag("--cache-repo", .list)]),
        works(.building, [WerfFlag("--final-repo", .numbered)]),
        works(.deleting, ["--final-repo"]),
        ignored([.managedImages, .stageImage, .stagesCopy], ["--final-repo"], isGlobal: true),
        works(.withRepo, ["--meta-repo"]),
        ignored([], ["--meta-repo"], isGlobal: true),
        works([.withRepo, .ciEnv, .cr, .migrate], [dockerConfig]),
        works([.withRepo, .login, .migrate], [insecure]),
        works(.withRepo, registry + kubeconfig + [WerfFlag("--synchronization", or: "-S")]),
        works(.withRepo - .cleanup, ["--kube-context"]),
        ignored(.synchronization, kubeconfig + ["--kube-context"]),
        works([.deleting, .managedImages, .detach], vendors),
        ignored([.building, .stageImage, .stagesCopy], vendors, "only commands that delete need it", isGlobal: true),
        ignored(
            .withRepo, ofBothRepos("harbor-username", "harbor-password", "quay-token"),
            "weft uses the login of the docker config", isGlobal: true),
    ]

    private static let log: [[WerfFlag]] = [
        works(.all, [WerfFlag("--log-quiet", .isSet, or: "--quiet", variables: ["WERF_LOG_QUIET", "WERF_QUIET"])]),
        works(
            .all, [WerfFlag("--log-verbose", .isSet, or: "--verbose", variables: ["WERF_LOG_VERBOSE", "WERF_VERBOSE"])]),
        works(.all, [WerfFlag("--log-debug", .isSet, or: "--debug", variables: ["WERF_LOG_DEBUG", "WERF_DEBUG"])]),
        works(.all, ["--log-color-mode", "--log-terminal-width"]),
        works(.all, [WerfFlag("--log-pretty", .isNotCleared), WerfFlag("--log-time", .isSet)]),
        ignored(.all, ["--log-time-format"], isGlobal: true),
        ignored([.withRepo, .includes, .migrate], [WerfFlag("--log-project-dir", .isSet)], isGlobal: true),
    ]

    private static let building: [[WerfFlag]] = [
        works(
            [.building - .run, .deleting, .stagesCopy],
            [WerfFlag("--parallel", .isNotCleared, or: "-p"), "--parallel-tasks-limit"]),
        works(.building, [WerfFlag("--backend-network", values: BackendNetwork.allCases.map(\.rawValue))]),
        refused([], ["--backend-network"], "it is for commands that build", isGlobal: true),
        works([.building, .stagesCopy], ["--build-report-path", "--compression-level"]),
        works(
            [.building, .stagesCopy],
            [WerfFlag("--compression", or: "--compression-format", variables: ["WERF_COMPRESSION_FORMAT"])]),
        ignored(.stageImage, ["--compression-format", "--compression-level"]),
        works([.build, .helm, .stagesCopy], [WerfFlag("--build-report-operations", .isNotCleared)]),
        works([.build, .helm, .stagesCopy], [WerfFlag("--save-build-report", .isSet)]),
        works(
            .building, [WerfFlag("--check-built-images", .isSet), WerfFlag("--require-built-images", .isSet, or: "-Z")]),
        works([.building - .run, .stagesCopy], [WerfFlag("--final-images-only", .isEither)]),
        works(.named("config graph"), [WerfFlag("--final-images-only", .isSet)]),
        works(.configList, [WerfFlag("--final-images-only", .isEither, or: "--images-only", variables: [])]),
        works(.build, [WerfFlag("--add-custom-tag", .list)]),
        refused([], [WerfFlag("--add-custom-tag", .list)], "it is for `weft build`", isGlobal: true),
        works([.building - .build, .stagesCopy], [WerfFlag("--use-build-report", .isSet)]),
        refused(
            [], [WerfFlag("--use-build-report", .isSet)], "it is for run, export, helm and stages copy", isGlobal: true),
        works(.helm, ["--use-custom-tag"]),
        refused(
            [], ["--use-custom-tag"],
            "tag images with --add-custom-tag, or use it with weft helm get-autogenerated-values", isGlobal: true),
        refused([.build, .run], [WerfFlag("--follow", .isSet)], "run the command after each change", isGlobal: true),
        ignored(.includes, [WerfFlag("--follow", .isSet)]),
        works(
            [.building - .run, .stagesCopy],
            [
                WerfFlag("--introspect-error", .isSet, variables: []),
                WerfFlag("--introspect-before-error", .isSet, variables: []),
                WerfFlag("--introspect-stage", .list, variables: []),
            ]),
        works(.run, [WerfFlag("--shell", .isSet, variables: []), WerfFlag("--bash", .isSet, variables: [])]),
        works(.run, ["--docker-options"]),
        refused([], ["--docker-options"], "it is for `weft run`", isGlobal: true),
        works(.export, ["--tag", WerfFlag("--add-label", .list, variables: ["WERF_EXPORT_ADD_LABEL"])]),
        works(.export, [WerfFlag("--add-label-separator", variables: ["WERF_EXPORT_ADD_LABEL_SEPARATOR"])]),
        works(.helm, ["--namespace", WerfFlag("--stub-tags", .isSet), WerfFlag("--without-images", .isSet)]),
        works(.helm, [WerfFlag("--set-docker-config-json-value", .isSet)]),
        // Their variables are for werf's deployments.
        ignored(.helm, [WerfFlag("--status-progress-period", variables: [])]),
        ignored(.helm, [WerfFlag("--hooks-status-progress-period", variables: [])]),
        ignored(.withRepo - .helm, [WerfFlag("--insecure-helm-dependencies", .isSet, variables: [])], isGlobal: true),
    ]

    private static let cleaning: [[WerfFlag]] = [
        works([.deleting, .hostCleanup, .run], [WerfFlag("--dry-run", .isSet)]),
        ignored(.stageImage, [WerfFlag("--dry-run", .isSet)]),
        works(.deleting, [WerfFlag("--save-cleanup-report", .isSet), "--cleanup-report-path"]),
        works(
            .cleanup, ["--keep-list", "--keep-stages-built-within-last-n-hours", WerfFlag("--without-kube", .isSet)]),
        works(.cleanup, ["--scan-context-only", WerfFlag("--kube-context", variables: ["WERF_SCAN_CONTEXT_ONLY"])]),
        works(
            .cleanup, [WerfFlag("--scan-context-namespace-only", .isSet), WerfFlag("--kube-scan-namespaces", .list)]),
        works(.cleanup, ["--kube-api-server", "--kube-ca-data", "--kube-token", "--kube-token-path"]),
        works(.cleanup, [WerfFlag("--skip-tls-verify-kube", .isSet)]),
    ]

    private static let home = WerfFlag("--home-dir", variables: ["WERF_HOME"])
    private static let cleaningHost: WerfCommands = [.build, .deleting, .hostCleanup]
    private static let budget = "limit the store with `weft host cleanup --budget` or `--reserve`"

    private static let host: [[WerfFlag]] = [
        works([.withRepo, .synchronization], [home]),
        ignored([.withProject - .withRepo, .hostCleanup], [home]),
        works(.ciEnv, ["--tmp-dir"]),
        ignored([.withProject - .ciEnv, .hostCleanup, .synchronization], ["--tmp-dir"], isGlobal: true),
        works([cleaningHost, .stagesCopy], ["--backend-storage-path"]),
        // In werf an alias of the former. It names Docker's directory, which must not become the store.
        ignored(cleaningHost, ["--docker-server-storage-path"], "weft does not use Docker's storage"),
        ignored(cleaningHost, [WerfFlag("--disable-auto-host-cleanup", .isSet)], isGlobal: true),
        ignored(cleaningHost, usage(of: "backend-storage") + usage(of: "local-cache"), budget, isGlobal: true),
        ignored(cleaningHost, usage(of: "docker-storage"), budget),
        ignored(.hostCleanup, [WerfFlag("--force", .isSet)], "what is in use is kept"),
        ignored(.hostCleanup, registry + [platform, dockerConfig, insecure]),
        // werf refuses it too, and its variable. Releases cleaned with the variable set.
        refused(.hostCleanup, [WerfFlag("--project-name", or: "-N", variables: [])], "projects share the store"),
    ]

    private static let moving: [[WerfFlag]] = [
        works(.stagesCopy, [WerfFlag("--from", variables: []), WerfFlag("--to", variables: [])]),
        works(.stagesCopy, [WerfFlag("--all", .isNotCleared, variables: [])]),
        works(.migrate, ofMigration("from", "to", "timeout", "from-container-registry", "from-github-token")),
        works(.migrate, ofMigration("from-docker-hub-username", "from-docker-hub-password", "from-docker-hub-token")),
        ignored(
            .migrate, ofMigration("from-harbor-username", "from-harbor-password", "from-quay-token"),
            "weft uses the login of the docker config"),
        works(.migrate, [WerfFlag("--remove-source", .isNotCleared), "--parallel-tasks-limit"]),
        works(.migrate, [WerfFlag("--skip-tls-verify-registry", .isSet)]),
        ignored(.migrate, [WerfFlag("--container-registry-mirror", .list)]),
        ignored(.migrate, [WerfFlag("--synchronization", or: "-S")], "the migration takes no lock"),
    ]

    private static let others: [[WerfFlag]] = [
        works(.ciEnv, [WerfFlag("--as-file", .isSet), WerfFlag("--as-env-file", .isSet)]),
        works(.ciEnv, [WerfFlag("--output-file-path", or: "-o"), "--shell"]),
        works(
            .ciEnv, [WerfFlag("--login-to-registry", .isNotCleared), WerfFlag("--use-docker-auth-config", .isEither)]),
        ignored(.ciEnv, [WerfFlag("--tagging-strategy", variables: [])]),
        works(.login, [WerfFlag("--username", or: "-u"), WerfFlag("--password", or: "-p")]),
        works(.login, [WerfFlag("--password-stdin", .isSet)]),
        works(.named("slugify"), [WerfFlag("--format", or: "-f", variables: [])]),
        works(.synchronization, ["--host", "--port", WerfFlag("--local", .isSet), "--local-lock-manager-base-dir"]),
        ignored(.synchronization, ["--ttl", "--local-stages-storage-cache-base-dir", "--kubernetes-namespace-prefix"]),
        ignored(.synchronization, kubeAccess, "it is for --kubernetes"),
        refused(
            .synchronization, [WerfFlag("--kubernetes", .isSet)],
            "leases are stored on this host"),
    ]

    private static let kubeAccess: [WerfFlag] =
        """
        api-server auth-password auth-provider auth-provider-config auth-username burst-limit ca-data ca-path cert cert-data \
        context-cluster context-user impersonate-group impersonate-uid impersonate-user key key-data proxy-url qps-limit \
        request-timeout tls-server token token-path
        """.split(separator: " ").map { WerfFlag("--kube-" + $0) } + [WerfFlag("--skip-tls-verify-kube", .isSet)]

    private static func ofBothRepos(_ names: String...) -> [WerfFlag] {
        names.flatMap { [WerfFlag("--repo-" + $0), WerfFlag("--final-repo-" + $0)] }
    }

    private static func ofMigration(_ names: String...) -> [WerfFlag] {
        names.map { WerfFlag("--" + $0, variables: [EnvironmentFlag.variable(of: "--meta-repo-migrate-" + $0)]) }
    }

    private static func usage(of volume: String) -> [WerfFlag] {
        ["", "-margin"].map { WerfFlag("--allowed-\(volume)-volume-usage" + $0) }
    }

    private static func works(_ commands: WerfCommands, _ flags: [WerfFlag]) -> [WerfFlag] {
        treated(flags, as: .works, commands, "", isGlobal: false)
    }

    private static func ignored(
        _ commands: WerfCommands, _ flags: [WerfFlag], _ advice: String = "", isGlobal: Bool = false
    ) -> [WerfFlag] {
        treated(flags, as: .ignored, commands, advice, isGlobal: isGlobal)
    }

    private static func refused(
        _ commands: WerfCommands, _ flags: [WerfFlag], _ advice: String, isGlobal: Bool = false
    ) -> [WerfFlag] {
        treated(flags, as: .refused, commands, advice, isGlobal: isGlobal)
    }

    private static func treated(
        _ flags: [WerfFlag], as treatment: WerfFlag.Treatment, _ commands: WerfCommands, _ advice: String,
        isGlobal: Bool
    ) -> [WerfFlag] {
        flags.map { flag in
            var row = flag
            row.treatment = treatment
            row.commands = commands
            row.advice = advice
            row.isGlobal = isGlobal
            return row
        }
    }
}
