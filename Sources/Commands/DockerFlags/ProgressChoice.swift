// What `--progress`, `--quiet` and BUILDKIT_PROGRESS ask to be printed.
import CommandSupport

package struct ProgressChoice: Sendable, Equatable {
    package enum Style: Sendable {
        /// A live view on a terminal, lines elsewhere.
        case automatic
        case plain
        case silent
    }

    package let style: Style
    /// As in buildx, `--progress=quiet` is `--quiet`, while `none` and the variable only silence the log.
    package let printsImageID: Bool

    package init(progress: String?, quiet: Bool, environment: [String: String]) throws {
        let written = progress == "auto" ? nil : progress
        let (origin, mode) =
            written != nil || quiet ? ("--progress", written) : ("BUILDKIT_PROGRESS", environment["BUILDKIT_PROGRESS"])
        switch mode ?? "" {
        case "", "auto": style = quiet ? .silent : .automatic
        case "tty": style = .automatic
        case "plain": style = .plain
        case "quiet", "none": style = .silent
        case "rawjson":
            throw UsageError(
                "\(origin)=rawjson is not supported: use plain for the log, and --metadata-file for results")
        case let other: throw UsageError("\(origin)=\(other): must be auto, tty, plain, quiet or none")
        }
        guard !quiet || style == .silent else {
            throw UsageError("--quiet and --progress=\(mode ?? "") contradict each other: remove one of them")
        }
        printsImageID = quiet || written == "quiet"
    }
}
