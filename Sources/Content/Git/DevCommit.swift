// Commits the work tree for the development mode, without touching the user's index, files or branches.
import FileTrees

extension Repository {
    /// Branch of the development mode, as in werf.
    package static let devBranch = "_werf-dev"

    /// A commit of all tracked and untracked files (`.gitignore` respected) but those that a pattern of `ignore`
    /// names, which stay as they are in HEAD. It is kept on `branch`; equal content gives the same commit again, and
    /// HEAD itself when nothing was ever changed. The objects go into the repository's store, those of a submodule into
    /// its own.
    package func devCommit(ignore: [String] = [], outputs: OutputFiles? = nil, branch: String = devBranch) throws
        -> Commit
    {
        try DevBranch(repository: self, branch: branch)
            .commitWorkTree(excluding: DevExclusions(patterns: ignore, files: outputs?.paths ?? []))
    }

    /// - Parameter seconds: the commit's Unix time; nil is now.
    func commitTree(
        _ tree: ObjectID, parents: [ObjectID], seconds: Int64? = nil, message: String = "Work tree in development mode"
    ) throws -> ObjectID {
        let identity = ["AUTHOR", "COMMITTER"].flatMap { role in
            ["GIT_\(role)_NAME=werf", "GIT_\(role)_EMAIL=werf@werf.io"]
                + (seconds.map { ["GIT_\(role)_DATE=@\(max(0, $0)) +0000"] } ?? [])
        }
        let arguments = ["commit-tree", tree.hex] + parents.flatMap { ["-p", $0.hex] }
        let output = try git.run(arguments, in: workTree, input: Array("\(message)\n".utf8), variables: identity)
        return try ObjectID(output: output, of: "commit-tree")
    }
}

extension ObjectID {
    /// Parses the first line that a git command printed.
    init(output: [UInt8], of command: String) throws(GitError) {
        let line = String(decoding: output.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self)
        guard let id = ObjectID(line) else { throw .unexpectedOutput(command: command, line) }
        self = id
    }
}
