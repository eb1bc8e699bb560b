// The ancestors of one commit, from one `git rev-list` that is read only as far as questions need.
package import FileTrees
import Linux
import Synchronization
import SystemPackage

// Safety: the buffer is lent to read(2) for the length of the call.

/// Nothing here asks a remote for an object. Calls block, and take turns.
package final class CommitHistory: Sendable {
    private static let bufferBytes = 64 * 1_024

    private struct State {
        var ancestors: Set<ObjectID>
        /// Git waits while the socket is full, and is killed with the last reference.
        var reading: (socket: Handle, child: ChildProcess)?
        var unfinishedLine: [UInt8] = []
        var isComplete = false
    }

    private let repository: Repository
    private let head: ObjectID
    private let state: Mutex<State>

    package init(of head: ObjectID, in repository: Repository) {
        self.repository = repository.withoutFetching()
        self.head = head
        state = Mutex(State(ancestors: [head]))
    }

    /// Whether the repository has the commit, be it an ancestor or not.
    package func exists(_ commit: ObjectID) -> Bool {
        commit.byteCount == head.byteCount && (try? repository.commit(commit)) != nil
    }

    /// True for the head itself. A shallow clone's history ends where it is cut off.
    package func contains(_ commit: ObjectID) throws -> Bool {
        try state.withLock { state in
            while !state.ancestors.contains(commit), !state.isComplete { try readMore(&state) }
            return state.ancestors.contains(commit)
        }
    }

    private func readMore(_ state: inout State) throws {
        let arguments = ["rev-list", head.hex, "--"]
        if state.reading == nil {
            let (ours, theirs) = try ChildIO.socketPair()
            // Otherwise git writes each line by itself.
            let command = try repository.git.command(arguments, in: repository.workTree, variables: ["GIT_FLUSH=0"])
            state.reading = (ours, try ChildProcess(command, output: .handle(theirs), errors: .null))
            state.unfinishedLine = []
        }
        guard let (socket, child) = state.reading else { return }
        var buffer = [UInt8](repeating: 0, count: Self.bufferBytes)
        let count = try unsafe buffer.withUnsafeMutableBytes { try unsafe socket.descriptor.read(into: $0) }
        guard count > 0 else {
            state.reading = nil
            let status = try child.wait()
            state.isComplete = status == .exited(0)
            if state.isComplete { return }
            throw GitError.failed(
                command: "rev-list \(head)", status: status.text,
                message: "the history of \(repository.gitDirectory) cannot be read; run `git fsck` for details")
        }
        let text = state.unfinishedLine + buffer.prefix(count)
        let lines = text.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        state.ancestors.formUnion(lines.dropLast().compactMap { ObjectID(hex: $0) })
        state.unfinishedLine = Array(lines.last ?? [])
    }

    /// A commit with the files of a merge that was made elsewhere. Nil unless git's merge of the parents is `tree`;
    /// always nil before git 2.38, which can't merge without a work tree.
    package func merge(_ from: ObjectID, into: ObjectID, expecting tree: ObjectID) throws -> ObjectID? {
        guard exists(from), exists(into) else { return nil }
        let answer = try repository.git.ask(
            ["merge-tree", "--write-tree", into.hex, from.hex], in: repository.workTree)
        guard answer.status == .exited(0), answer.firstLine == tree.hex else { return nil }
        return try repository.commitTree(tree, parents: [into, from], seconds: 0, message: "Virtual merge")
    }
}
