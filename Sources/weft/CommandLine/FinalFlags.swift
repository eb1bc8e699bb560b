// Where final images go beside --repo, and which tags they get; names and environment forms are werf's.
import ArgumentParser
import WerfFlags

/// Of the commands that build, except `build`.
struct FinalRepoFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Repo to copy final images to; the build report refers to these copies.", valueName: "repo"))
    var finalRepo: String?

    static let environment: [EnvironmentFlag] = [EnvironmentFlag("--final-repo", .numbered)]
    /// Commands that delete read no numbered variable, as in werf.
    static let plainEnvironment = [EnvironmentFlag("--final-repo", .text)]
}

/// `build` reads the variables of `FinalRepoFlags`, too.
struct FinalReposFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Repo to copy final images to; may be repeated. The build report refers to the copies in the first.",
            valueName: "repo"))
    var finalRepo: [String] = []
}

struct CustomTagFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Additional tag for each final image; with several images, include %image%, %image_slug%, "
                + "%image_safe_slug% or %image_content_based_tag%; may be repeated."))
    var addCustomTag: [String] = []

    static let environment: [EnvironmentFlag] = [EnvironmentFlag("--add-custom-tag", .list)]
}
