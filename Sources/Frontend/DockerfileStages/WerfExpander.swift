// Expands the words of an unstaged image's digest as werf does (Digests.md#unstaged-images).
import Dockerfiles
import Stages

/// werf reads words with the default escape token, whatever the file says. Where that fails, werf has no digest to
/// agree with, and the file's own token counts.
struct WerfExpander {
    let werf = Expander()
    private let file: Expander

    init(_ dockerfile: Dockerfile) { file = Expander(escape: dockerfile.directives.escape) }

    func expand(
        _ text: String, _ environment: [String: String], at location: SourceLocation
    ) throws(StagingError) -> String {
        if let word = try? werf.word(text, environment) { return word }
        return try file.expand(text, environment, at: location)
    }
}
