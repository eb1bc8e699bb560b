// A build plugin that writes the checkout's commit into the module Commit whenever HEAD has moved.
//
// `Context.gitInformation` in Package.swift would go stale: SwiftPM caches a manifest's result by its text.
import Foundation
import PackagePlugin

@main
struct CommitPlugin: BuildToolPlugin {
    /// $1 is the package, $2 the output. An unchanged output keeps its time, so nothing is compiled or linked again.
    /// The commit is in the body of a function because a debug build counts an initializer as part of the interface.
    private static let script = """
        commit=$(git --git-dir "$1/.git" rev-parse --verify --quiet HEAD 2>/dev/null | cut -c 1-12)
        line="func generatedCommit() -> String { \\"$commit\\" }"
        [ "$(cat "$2" 2>/dev/null)" = "$line" ] || echo "$line" >"$2"
        """

    func createBuildCommands(context: PluginContext, target: any Target) -> [Command] {
        let package = context.package.directoryURL
        let output = context.pluginWorkDirectoryURL.appending(path: "GeneratedCommit.swift")
        return [
            .buildCommand(
                displayName: "Reading the commit", executable: URL(filePath: "/bin/sh"),
                arguments: ["-c", Self.script, "sh", package.path, output.path],
                inputFiles: [Self.gitDirectory(of: package) ?? package], outputFiles: [output])
        ]
    }

    /// Git creates HEAD.lock there whenever it moves HEAD, which changes the directory's time.
    private static func gitDirectory(of package: URL) -> URL? {
        var path = package.path + "/.git"
        // In a worktree or submodule, .git is a file that names the directory.
        if let text = try? String(contentsOfFile: path, encoding: .utf8), text.hasPrefix("gitdir: ") {
            let named = text.trimmingPrefix("gitdir: ").prefix { !$0.isNewline }
            path = named.hasPrefix("/") ? String(named) : package.path + "/" + named
        }
        return FileManager.default.fileExists(atPath: path) ? URL(filePath: path).standardized : nil
    }
}
