// The development mode's commit: the work tree as it is, without touching the user's index, files or branches.
package import FileTrees
import Linux

extension Repository {
    /// Branch of the development mode, as in werf.
    package static let devBranch = "_werf-dev"
    /// Times that another build may move the branch first.
    private static let devAttemptsMax = 100

    /// A commit of all tracked and untracked files (`.gitignore` respected) but those that a pattern of `ignore`
    /// names, which stay as they are in HEAD. It is kept on `branch`; equal content gives the same commit again, and
    /// HEAD itself when nothing was ever changed. The objects go into the repository's store, those of a submodule into
    /// its own.
    package func devCommit(ignore: [String] = [], outputs: OutputFiles? = nil, branch: String = devBranch) throws
        -> Commit
    {
        let reference = "refs/heads/" + branch
        let current = try git.ask(["symbolic-ref", "--quiet", "HEAD"], in: workTree)
        guard current.firstLine != reference else { throw GitError.branchIsCheckedOut(branch) }
        let tree = try workTreeTree(excluding: DevExclusions(patterns: ignore, files: outputs?.paths ?? []))
        var (tip, attempts) = (try tip(of: reference), 1)
        while true {
            do {
                return try commit(tree, on: reference, at: tip)
            } catch let error as GitError {
                // Of builds that start together one moves the branch, and the others find their tree on it.
                let moved = try self.tip(of: reference)
                guard moved != tip, attempts < Self.devAttemptsMax else { throw error }
                (tip, attempts) = (moved, attempts + 1)
            }
        }
    }

    private func commit(_ tree: ObjectID, on reference: String, at tip: Commit?) throws -> Commit {
        let isHeadIncluded = try tip.map { try isAncestor(head, of: $0.id) } ?? true
        let last = try tip ?? commit(head)
        if last.tree == tree, isHeadIncluded {
            if tip == nil { try move(reference, to: last.id, from: nil) }
            return last
        }
        let parents = [last.id] + (isHeadIncluded ? [] : [head])
        let new = try commitTree(tree, parents: parents)
        try move(reference, to: new, from: tip?.id)
        return try commit(new)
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
        return try Self.id(output, of: "commit-tree")
    }

    private func tip(of reference: String) throws -> Commit? {
        let arguments = ["rev-parse", "--verify", "--quiet", reference + "^{commit}"]
        let answer = try git.ask(arguments, in: workTree)
        return answer.status == .exited(0) ? try commit(Self.id(answer.output, of: "rev-parse")) : nil
    }

    /// Only when the branch is still where it was seen.
    private func move(_ reference: String, to new: ObjectID, from old: ObjectID?) throws(GitError) {
        let before = old?.hex ?? String(repeating: "0", count: new.hex.utf8.count)
        // Git's default wait for another build's lock of the branch is 100 ms.
        let update = ["-c", "core.filesRefLockTimeout=10000", "update-ref", "-m", "development mode"]
        _ = try git.run(update + [reference, new.hex, before], in: workTree)
    }

    /// True when `ancestor` is `commit` or one of its ancestors.
    package func isAncestor(_ ancestor: ObjectID, of commit: ObjectID) throws(GitError) -> Bool {
        let arguments = ["merge-base", "--is-ancestor", ancestor.hex, commit.hex]
        let answer = try git.ask(arguments, in: workTree)
        switch answer.status {
        case .exited(0): return true
        case .exited(1): return false
        default: throw git.failure(arguments, answer, in: workTree)
        }
    }

    static func id(_ output: [UInt8], of command: String) throws(GitError) -> ObjectID {
        let line = String(decoding: output.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self)
        guard let id = ObjectID(line) else { throw .unexpectedOutput(command: command, line) }
        return id
    }
}
