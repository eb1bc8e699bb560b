// `git fetch` that never prompts, and never waits for a silent remote for long.
import Linux
import SystemPackage

extension GitProgram {
    /// Bytes at the end of standard error that are kept; progress comes before them.
    private static let messageMax = 4_096

    /// One pack is written whole or not at all, and reports progress while it arrives. No maintenance runs beside readers.
    private static let fetchCommand =
        ["fetch.unpackLimit=1", "gc.auto=0", "maintenance.auto=false"].flatMap { ["-c", $0] }
        + ["fetch", "--progress", "--no-tags", "--no-write-fetch-head", "--no-recurse-submodules"]

    /// The same git with the caller's variables for remotes, and with `config`, which those override. It is passed in the
    /// environment: other users can read a command line. `overrides` come after the caller's.
    func forRemotes(
        in directory: FilePath, config: [GitConfig.Entry] = [], overrides: [GitConfig.Entry] = [],
        variables: [String] = []
    )
        throws(GitError) -> GitProgram
    {
        func value(_ name: String) -> String? {
            remoteVariables.first { $0.hasPrefix(name + "=") }.map { String($0.dropFirst(name.count + 1)) }
        }
        let given = (0..<max(0, value("GIT_CONFIG_COUNT").flatMap { Int($0) } ?? 0)).lazy
            .map { (key: value("GIT_CONFIG_KEY_\($0)"), value: value("GIT_CONFIG_VALUE_\($0)")) }
            .prefix { $0.key != nil }.map { (key: $0.key ?? "", value: $0.value ?? "") }
        let entries = config + Array(given) + overrides
        let numbered = entries.enumerated().flatMap {
            ["GIT_CONFIG_KEY_\($0)=\($1.key)", "GIT_CONFIG_VALUE_\($0)=\($1.value)"]
        }
        // ssh asks on /dev/tty for passphrases and about host keys, unless it has to ask a program.
        let noPrompts = ["SSH_ASKPASS=/bin/false", "SSH_ASKPASS_REQUIRE=force", "GCM_INTERACTIVE=never"]
        return try setting(remoteVariables).setting(
            ["GIT_CONFIG_COUNT=\(entries.count)"] + numbered + noPrompts + variables
        ).withKnownHosts(in: directory)
    }

    /// - Parameter url: for messages.
    func fetch(_ arguments: [String], from url: RemoteURL, in directory: FilePath, input: [UInt8] = []) throws(GitError)
    {
        try withSSHAgent(for: url) { git throws(GitError) in
            _ = try git.runRemote(Self.fetchCommand + arguments, from: url, in: directory, input: input)
        }
    }

    /// The output of `git ls-remote`, under the same timeout.
    func listRemote(_ arguments: [String], from url: RemoteURL, in directory: FilePath) throws(GitError) -> [UInt8] {
        try withSSHAgent(for: url) { git throws(GitError) in
            try git.runRemote(["ls-remote"] + arguments, from: url, in: directory, input: [])
        }
    }

    private func runRemote(_ arguments: [String], from url: RemoteURL, in directory: FilePath, input: [UInt8])
        throws(GitError) -> [UInt8]
    {
        var output: [UInt8] = []
        var said: [UInt8] = []
        let end: (status: ExitStatus, stopped: ChildProcess.StopReason?)
        do {
            let child = try ChildProcess(
                command(arguments, in: directory), input: ChildIO.memoryFile(holding: input),
                output: .pipe, errors: .pipe)
            end = try child.watch(stop: fetchStop, timeout: fetchTimeout, restartsTimeoutOnOutput: true) {
                source, bytes in
                if source == .output { output += bytes } else { said = (said + bytes).suffix(Self.messageMax) }
            } stopping: { child, _ in
                child.killWithDescendants()
            }
        } catch {
            throw .fetchFailed(url: url.description, message: "\(error)")
        }
        if end.stopped == .cancelled { throw .fetchFailed(url: url.description, message: "cancelled") }
        if end.stopped != nil { throw .fetchTimedOut(url: url.description, timeout: fetchTimeout) }
        guard end.status != .exited(0) else { return output }
        let lines = String(decoding: said, as: UTF8.self).split(whereSeparator: \.isNewline)
            .filter { line in !["% (", ", done.", "remote: Total "].contains(where: line.contains) }
        let text = url.redacting(lines.joined(separator: " "))
        let message = text + (knownHosts?.hint(for: text) ?? "")
        throw .fetchFailed(url: url.description, message: message.isEmpty ? "git " + end.status.text : message)
    }
}
