// The variables of werf 2.88 and 3.17 that stand for no flag of a command that weft has (WerfFlags.md).
import CommandSupport
import SettingTables

enum WerfVariableTable {
    /// Commands that build warn of these, which tune or debug werf's own backends.
    static let backends = SettingTable(
        harmless: """
            WERF_BUILDAH_* WERF_CONTAINER_RUNTIME_DEBUG WERF_DEBUG_* WERF_DISABLE_GIT_MIN_VERSION_CONSTRAINT
            WERF_DISABLE_PUBLISH_TAG_CACHE_SYNC WERF_DOCKER_REGISTRY_DEBUG WERF_DUMP_CONFIG_DOC_PATH
            WERF_EXPERIMENTAL_STAPEL_ARM WERF_GIT_WORK_TREE_POOL_LIMIT WERF_HOST_CLEANUP_SERVICE_IMAGE
            WERF_PRINT_STACK_TRACES* WERF_PUBLISH_TAG_CACHE_* WERF_STAPEL_IMAGE_* WERF_TRUE_GIT_DEBUG_*
            WERF_WITH_WORK_TREE_CACHE_LOCK_TIMEOUT
            """)

    /// The input record of an import always covers modes, so `…_IMPORT_PERMISSIONS` changes only werf's tags.
    static let table = SettingTable(
        done: (BooleanVariable.allCases.map(\.rawValue) + ["WERF_STAGED_DOCKERFILE_VERSION"]).joined(separator: " "),
        harmless: """
            WERF_DISABLE_SHALLOW_SUBMODULES WERF_DOCKER_REGISTRY_TAGS_PAGE_SIZE WERF_ENABLE_PROCESS_EXTERMINATOR
            WERF_EXPERIMENTAL_STAPEL_IMPORT_PERMISSIONS WERF_FROM WERF_KUBE_IMPERSONATE_GROUP_*
            WERF_LEGACY_VALUES_GLOBAL_ENV WERF_ORIGINAL_EXECUTABLE
            WERF_PERF_TEST_CONTAINER_RUNTIME WERF_SELF_INVOCATION_COMMAND WERF_STAGES_TAG_LIST_MAX_AGE
            WERF_TELEMETRY* WERF_TEST_* WERF_TO
            """,
        refused: [
            "WERF_BUILDAH_ULIMIT": "steps get the limits of the host; set others with `ulimit` in their commands",
            "WERF_DEBUG_ANSIBLE_ARGS": "write the settings in the tasks",
            "WERF_MESH": "the variable of --mesh is WEFT_MESH",
            "WERF_WERF_VERSION": "the variable of --werf-version is WEFT_WERF_VERSION",
            "WERF_ALLOW WEFT_ALLOW": "pass --allow",
        ])

    /// For a command that builds, throws for a variable that seems to change the result and would not.
    static func check(_ environment: [String: String], declared: [EnvironmentFlag]) throws(UsageError) {
        let names = environment.filter { ($0.key.hasPrefix("WERF_") || $0.key.hasPrefix("WEFT_")) && !$0.value.isEmpty }
        for name in names.keys.sorted() {
            if let advice = table.refusal(of: name, unknown: nil) {
                throw UsageError("\(name) is not supported: \(advice)")
            }
            let meant = "WERF" + name.dropFirst("WEFT".count)
            guard environment[meant] == nil, !declared.contains(where: { $0.names.contains(name) }),
                let flag = declared.first(where: { (try? $0.variable(in: [meant: names[name, default: ""]])) != nil }),
                // An installer may well set WEFT_HOME.
                !flag.flag.hasPrefix("--log-"), flag.flag != "--home-dir"
            else { continue }
            throw UsageError("weft does not read \(name): the variable of \(flag.flag) is \(meant)")
        }
    }
}
