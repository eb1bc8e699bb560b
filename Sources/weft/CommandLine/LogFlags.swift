// The flags that control the log; names, defaults and variables are werf's.
import ArgumentParser
import WerfFlags

struct LogFlags: ParsableArguments {
    @Flag(help: "Print only errors.")
    var logQuiet = false

    @Flag(help: "Print verbose output.")
    var logVerbose = false

    @Flag(help: "Print debug output, for bug reports.")
    var logDebug = false

    @Option(
        help: ArgumentHelp("Color output: auto, on or off.", valueName: "mode"), completion: Completions.colourModes)
    var logColorMode = "auto"

    @Flag(inversion: .prefixedNo, help: "Draw blocks and borders instead of plain lines.")
    var logPretty = true

    @Option(help: ArgumentHelp("Line width (default: the terminal width, or 140).", valueName: "columns"))
    var logTerminalWidth: Int?

    @Flag(help: "Prefix every line with the time.")
    var logTime = false

    func validate() throws {
        guard ["auto", "on", "off"].contains(logColorMode) else {
            throw ValidationError("--log-color-mode=\(logColorMode): must be auto, on or off")
        }
    }

    /// -1 is werf's spelling of the default.
    var width: Int? { logTerminalWidth == -1 ? nil : logTerminalWidth }

    static let environment: [EnvironmentFlag] = [
        EnvironmentFlag("--log-quiet", .isSet, "WERF_LOG_QUIET", "WERF_QUIET"),
        EnvironmentFlag("--log-verbose", .isSet, "WERF_LOG_VERBOSE", "WERF_VERBOSE"),
        EnvironmentFlag("--log-debug", .isSet, "WERF_LOG_DEBUG", "WERF_DEBUG"),
        EnvironmentFlag("--log-color-mode", .text), EnvironmentFlag("--log-pretty", .isNotCleared),
        EnvironmentFlag("--log-terminal-width", .text), EnvironmentFlag("--log-time", .isSet),
    ]
}
