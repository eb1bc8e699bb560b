// The environment variables of werf that are booleans and stand for no flag.

package enum BooleanVariable: String, CaseIterable, Sendable {
    case containerized = "WERF_CONTAINERIZED"
    case disableAncestryCheck = "WERF_DISABLE_GIT_COMMIT_ANCESTRY_CHECK"
    case forceStaged = "WERF_FORCE_STAGED_DOCKERFILE"
    case importBySourceTag = "WERF_EXPERIMENTAL_IMPORT_BY_SOURCE_IMAGE_TAG"
    case noGlobalServiceValues = "WERF_EXPERIMENT_NO_GLOBAL_SERVICE_VALUES"
    case reportByPlatform = "WERF_ENABLE_REPORT_BY_PLATFORM"

    /// A command calls this before it starts, because it reads some of the variables only after it has published.
    package static func checkAll(in environment: [String: String]) throws(BooleanText.Invalid) {
        for variable in allCases { _ = try BooleanText.setting(environment[variable.rawValue], of: variable.rawValue) }
    }

    package func isOn(in environment: [String: String]) -> Bool {
        environment[rawValue].flatMap(BooleanText.value) == true
    }
}
