// The host's git: how it is called, with which environment, and what it answered.
import CLinux
import Glibc
import SystemPackage

/// Runs git without hooks, prompts, optional locks or replace refs, whatever the user's or the repository's
/// configuration says; content filters (git-lfs) stay as configured.
package struct GitProgram: Sendable {
    private var environment: [String]
    /// Nil when PATH leads to none.
    private let executable: String?
    /// Changes the user, then becomes another program.
    private let setpriv: String?
    /// Who runs git; nil: who runs this process.
    private(set) var owner: RepositoryOwner?

    /// `environment` (`NAME=value`) replaces the process's own.
    package init(environment: [String]? = nil) {
        let variables = environment ?? ChildProcess.inheritedEnvironment()
        let path = variables.first { $0.hasPrefix("PATH=") }?.dropFirst(5) ?? ""
        executable = Self.find("git", in: path)
        setpriv = Self.find("setpriv", in: path)
        self.environment = variables.filter { !Self.isRepositoryVariable($0) } + Self.settings
    }

    private static let settings = [
        "GIT_OPTIONAL_LOCKS=0", "GIT_TERMINAL_PROMPT=0", "GIT_NO_REPLACE_OBJECTS=1", "LC_ALL=C", "LANGUAGE=",
    ]

    /// The same git, run by whom `folder` belongs to; nil where that is the caller, or can't be done.
    func owned(by folder: FilePath) -> GitProgram? {
        guard setpriv != nil, let owner = RepositoryOwner(of: folder) else { return nil }
        var git = self
        git.owner = owner
        git.environment = owner.environment(environment) + Self.settings
        return git
    }

    /// Only in absolute folders: the folder of a project must not bring its own git.
    private static func find(_ program: String, in path: Substring) -> String? {
        let folders = path.split(separator: ":").filter { $0.hasPrefix("/") }
        return folders.map { "\($0)/\(program)" }.first { unsafe access($0, X_OK) == 0 }
    }

    /// Variables that point git at another repository or index (a build may be started by a hook), or that are set here.
    private static func isRepositoryVariable(_ variable: String) -> Bool {
        let names: Set<Substring> = [
            "GIT_ALTERNATE_OBJECT_DIRECTORIES", "GIT_CONFIG", "GIT_CONFIG_PARAMETERS", "GIT_CONFIG_COUNT",
            "GIT_OBJECT_DIRECTORY", "GIT_DIR", "GIT_WORK_TREE", "GIT_IMPLICIT_WORK_TREE", "GIT_GRAFT_FILE",
            "GIT_INDEX_FILE", "GIT_NO_REPLACE_OBJECTS", "GIT_REPLACE_REF_BASE", "GIT_PREFIX", "GIT_SHALLOW_FILE",
            "GIT_COMMON_DIR", "GIT_NAMESPACE", "GIT_LITERAL_PATHSPECS", "GIT_GLOB_PATHSPECS", "GIT_NOGLOB_PATHSPECS",
            "GIT_ICASE_PATHSPECS", "GIT_OPTIONAL_LOCKS", "GIT_TERMINAL_PROMPT", "LC_ALL", "LANGUAGE",
        ]
        return names.contains(variable.prefix { $0 != "=" })
    }

    func hasVariable(_ name: String) -> Bool { environment.contains { $0.hasPrefix(name + "=") } }

    struct Answer {
        let status: ChildProcess.Status
        let output: [UInt8]
        let message: String

        /// The repository that git does not read for whose it is.
        var untrusted: String? {
            guard message.contains("dubious ownership") else { return nil }
            return message.split(separator: "'", maxSplits: 2).dropFirst().first.map(String.init)
        }

        /// The user may not see the folder, or git itself, or can't be changed to, as in a container.
        var isForbidden: Bool {
            ["Permission denied", "dubious ownership"].contains(where: message.contains)
                || message.hasPrefix("setpriv:")
        }

        /// Somebody else's files are in the way, such as those that root once wrote.
        var isOthers: Bool {
            ["Permission denied", "insufficient permission"].contains(where: message.contains)
        }
    }

    func commandLine(_ arguments: [String], in directory: FilePath) -> [String] {
        let settings = [
            "status.showStash=false", "core.fsmonitor=false", "core.hooksPath=/dev/null", "core.quotePath=false",
            // Only the ctime shows an edit that restores size and mtime.
            "core.trustctime=true", "core.checkStat=default", "core.ignoreStat=false",
        ]
        return ["git", "-C", directory.string] + settings.flatMap { ["-c", $0] } + arguments
    }

    /// Runs git to its end; throws `failed` when it does not succeed.
    func run(
        _ arguments: [String], in directory: FilePath, input: [UInt8] = [], variables: [String] = []
    ) throws(GitError) -> [UInt8] {
        let answer = try ask(arguments, in: directory, input: input, variables: variables)
        guard answer.status == .exited(0) else { throw failure(arguments, answer, in: directory) }
        return answer.output
    }

    func failure(_ arguments: [String], _ answer: Answer, in directory: FilePath) -> GitError {
        if let untrusted = answer.untrusted { return .notOurs(untrusted) }
        if let owner, answer.isOthers {
            return .notTheOwners(directory.string, owner: owner.text, message: answer.message)
        }
        return .failed(
            command: arguments.joined(separator: " "), status: answer.status.text, message: answer.message)
    }

    /// Runs git to its end, whatever the end is.
    func ask(
        _ arguments: [String], in directory: FilePath, input: [UInt8] = [], variables: [String] = []
    ) throws(GitError) -> Answer {
        do {
            return try begin(arguments, in: directory, input: input, variables: variables).answer()
        } catch let error as GitError {
            throw error
        } catch let error as Errno {
            throw .system(operation: "running git", path: directory.string, code: error)
        } catch {
            throw .failed(command: arguments.joined(separator: " "), status: "could not be run", message: "\(error)")
        }
    }

    /// Starts git; it runs beside the caller, who asks for its answer later.
    func begin(
        _ arguments: [String], in directory: FilePath, input: [UInt8] = [], variables: [String] = []
    ) throws -> RunningGit {
        let source = try MemoryFile.holding(input)
        defer { try? source.close() }
        let output = try Channel()
        let errors = try Channel()
        let child = try start(
            arguments, in: directory, variables: variables, input: source, output: output.theirs,
            errors: errors.theirs)
        output.closeTheirs()
        errors.closeTheirs()
        return RunningGit(child, arguments: arguments, output: output, errors: errors)
    }

    func start(
        _ arguments: [String], in directory: FilePath, variables: [String] = [], input: FileDescriptor,
        output: FileDescriptor, errors: FileDescriptor
    ) throws -> ChildProcess {
        guard let executable else { throw GitError.programMissing }
        let replaced = Set(variables.map { $0.prefix { $0 != "=" } })
        var (program, line) = (executable, commandLine(arguments, in: directory))
        if let owner, let setpriv {
            (program, line) = (setpriv, ["setpriv"] + owner.arguments + ["--", executable] + line.dropFirst())
        }
        return try ChildProcess(
            program, line,
            environment: environment.filter { !replaced.contains($0.prefix { $0 != "=" }) } + variables, input: input,
            output: output, errors: errors)
    }
}

/// A connected pair of sockets, closed on exec, each end closed once: unlike a pipe, writing to one whose other end is
/// gone need not raise SIGPIPE.
final class Channel {
    let ours: FileDescriptor
    let theirs: FileDescriptor
    private var isTheirsOpen = true

    init() throws {
        var ends: [Int32] = [-1, -1]
        let kind = Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
        guard unsafe socketpair(AF_UNIX, kind, 0, &ends) == 0 else { throw Errno(rawValue: errno) }
        ours = FileDescriptor(rawValue: ends[0])
        theirs = FileDescriptor(rawValue: ends[1])
    }

    /// After the child has it: the end of its output is then seen here.
    func closeTheirs() {
        if isTheirsOpen { try? theirs.close() }
        isTheirsOpen = false
    }

    /// Sends everything; throws when the other end is gone.
    func send(_ bytes: [UInt8]) throws(Errno) {
        var done = 0
        while done < bytes.count {
            let count = unsafe bytes.withUnsafeBytes { buffer in
                let rest = unsafe UnsafeRawBufferPointer(rebasing: buffer[done...])
                return unsafe Glibc.send(ours.rawValue, rest.baseAddress, rest.count, Int32(MSG_NOSIGNAL))
            }
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { throw Errno(rawValue: errno) }
            done += count
        }
    }

    deinit {
        closeTheirs()
        try? ours.close()
    }
}

enum MemoryFile {
    /// A file in memory that is read from its start: a child that stops reading can't block or signal its writer.
    static func holding(_ bytes: [UInt8]) throws -> FileDescriptor {
        let raw = unsafe linux_memfd("git-input", 0)
        guard raw >= 0 else { throw Errno(rawValue: -raw) }
        let file = FileDescriptor(rawValue: raw)
        do {
            _ = try file.writeAll(bytes)
            try file.seek(offset: 0, from: .start)
        } catch {
            try? file.close()
            throw error
        }
        return file
    }
}
