// `weft slugify`: the name that werf makes of a text, such as a branch.
import ArgumentParser
import CommandSupport
import Solver

struct SlugifyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "slugify", abstract: "Turn a text into a valid tag, namespace or release name.",
        discussion: """
            A valid name is printed unchanged. Any other is simplified, shortened and given a hash, as in werf.

            EXAMPLES
              weft slugify --format docker-tag feature/login
              weft slugify -f ns "shop-$BRANCH"
            """)

    private static let formats = "docker-tag (tag), kubernetes-namespace (ns) or helm-release (r)"

    @Argument(help: "Text to convert; put -- before one that starts with a dash.")
    var text: String

    @Option(
        name: .shortAndLong, help: ArgumentHelp("Kind of name: \(SlugifyCommand.formats)."),
        completion: .list(["docker-tag", "kubernetes-namespace", "helm-release"]))
    var format: String

    @OptionGroup(title: "Output") var log: LogFlags

    func run() throws {
        switch format {
        case "docker-tag", "tag": Output.line(Slug.tag(text))
        case "kubernetes-namespace", "ns": Output.line(Slug.namespace(text))
        case "helm-release", "r": Output.line(Slug.release(text))
        default: throw UsageError("unknown --format \(format.debugDescription): use \(Self.formats)")
        }
    }
}
