// Keeps the commits of the development mode on a branch.
import FileTrees
import Linux

/// The branch moves only by compare-and-swap, so builds that start together end up with the same commit. Its tip always
/// has HEAD among its ancestors after `commitWorkTree`.
struct DevBranch {
    /// How often another build may move the branch first.
    private static let attemptsMax = 100

    let repository: Repository
    let branch: String

    private var reference: String { "refs/heads/" + branch }

    func commitWorkTree(excluding exclusions: DevExclusions) throws -> Commit {
        let current = try repository.git.ask(["symbolic-ref", "--quiet", "HEAD"], in: repository.workTree)
        guard current.firstLine != reference else { throw GitError.branchIsCheckedOut(branch) }
        let tree = try DevTree(repository: repository).write(excluding: exclusions)
        var tip = try tip()
        var attempts = 1
        while true {
            do {
                return try commit(tree, at: tip)
            } catch let error as GitError {
                // Of builds that start together one moves the branch, and the others find their tree on it.
                let moved = try self.tip()
                guard moved != tip, attempts < Self.attemptsMax else { throw error }
                tip = moved
                attempts += 1
            }
        }
    }

    private func commit(_ tree: ObjectID, at tip: Commit?) throws -> Commit {
        let isHeadIncluded = try tip.map { try isAncestor(repository.head, of: $0.id) } ?? true
        let last = try tip ?? repository.commit(repository.head)
        if last.tree == tree, isHeadIncluded {
            if tip == nil { try move(to: last.id, from: nil) }
            return last
        }
        let parents = [last.id] + (isHeadIncluded ? [] : [repository.head])
        let new = try repository.commitTree(tree, parents: parents)
        try move(to: new, from: tip?.id)
        return try repository.commit(new)
    }

    private func tip() throws -> Commit? {
        let arguments = ["rev-parse", "--verify", "--quiet", reference + "^{commit}"]
        let answer = try repository.git.ask(arguments, in: repository.workTree)
        return answer.status == .exited(0)
            ? try repository.commit(ObjectID(output: answer.output, of: "rev-parse")) : nil
    }

    /// Fails unless the branch is still at `old`.
    private func move(to new: ObjectID, from old: ObjectID?) throws(GitError) {
        let before = old?.hex ?? String(repeating: "0", count: new.hex.utf8.count)
        // Git's default wait for another build's lock of the branch is 100 ms.
        let update = ["-c", "core.filesRefLockTimeout=10000", "update-ref", "-m", "development mode"]
        _ = try repository.git.run(update + [reference, new.hex, before], in: repository.workTree)
    }

    /// True when `ancestor` is `commit` or one of its ancestors.
    private func isAncestor(_ ancestor: ObjectID, of commit: ObjectID) throws(GitError) -> Bool {
        let arguments = ["merge-base", "--is-ancestor", ancestor.hex, commit.hex]
        let answer = try repository.git.ask(arguments, in: repository.workTree)
        switch answer.status {
        case .exited(0): return true
        case .exited(1): return false
        default: throw repository.git.failure(arguments, answer, in: repository.workTree)
        }
    }
}
