// Git's diffs of changed files, each computed once however many callers want it.
package import FileTrees
import Synchronization

/// Calls block, and take turns.
package final class FileDiffs: Sendable {
    package enum Detail: Sendable {
        /// Three lines of context; of a binary file only that it differs.
        case text
        /// Only sizes, of whole files as context and with binary data.
        case fullSize
    }

    private struct Key: Hashable {
        let path: PathBytes
        let kinds: [FileKind?]
        let ids: [ObjectID?]
        let detail: Detail

        init(_ change: FileChange, _ detail: Detail) {
            path = change.path
            self.detail = detail
            kinds = [change.old?.kind, change.new?.kind]
            ids = [change.old?.id, change.new?.id]
        }

        var isUnchanged: Bool { kinds[0] == kinds[1] && ids[0] == ids[1] }
    }

    private struct State {
        var sections: [Key: [DiffSection]] = [:]
        /// Runs of git by earlier commit.
        var runs: [Detail: [ObjectID: Int]] = [:]
        let command = DiffCommand()
    }

    /// The second run for a commit also diffs the other files that changed since, so that a third is seldom needed. These
    /// bound what it adds: changed entries, bytes of one file's versions, and of all.
    private static let aheadEntriesMax = 5_000
    private static let aheadFileBytesMax = 1 << 20
    private static let aheadBytesMax = 32 << 20

    private let changes: CommitChanges
    private let state = Mutex(State())

    package init(of changes: CommitChanges) { self.changes = changes }

    /// The sections of each of `wanted`, which are changes since `earlier`.
    package func sections(of wanted: [FileChange], since earlier: ObjectID, _ detail: Detail) throws -> [[DiffSection]]
    {
        try state.withLock { state in
            func missing(among changes: [FileChange]) -> [FileChange] {
                changes.filter { change in
                    let key = Key(change, detail)
                    return !key.isUnchanged && state.sections[key] == nil
                }
            }
            var batch = missing(among: wanted)
            if !batch.isEmpty {
                state.runs[detail, default: [:]][earlier, default: 0] += 1
                if state.runs[detail]?[earlier] == 2,
                    let all = try changes.allChanges(since: earlier, limit: Self.aheadEntriesMax)
                {
                    let paths = Set(batch.map(\.path))
                    batch += try Self.small(missing(among: all).filter { !paths.contains($0.path) })
                }
                let found = try state.command.sections(of: batch, detail)
                for change in batch { state.sections[Key(change, detail)] = found[change.path] ?? [] }
            }
            return wanted.map { state.sections[Key($0, detail)] ?? [] }
        }
    }

    /// Leaves out what a partial clone would have to fetch.
    private static func small(_ changes: [FileChange]) throws -> [FileChange] {
        guard let first = changes.first, let objects = (first.new ?? first.old)?.origin.objects else { return [] }
        let ids = changes.flatMap { [$0.old?.id, $0.new?.id].compactMap { $0 } }
        let answer = try objects.git.withoutFetching().ask(
            ["cat-file", "--batch-check=%(objectsize)"], in: objects.repository,
            input: Array(ids.map { "\($0)\n" }.joined().utf8))
        let lines = answer.output.split(separator: UInt8(ascii: "\n"))
        let sizes = Dictionary(zip(ids, lines.map { Int(String(decoding: $0, as: UTF8.self)) })) { first, _ in first }
        var total = 0
        return changes.filter { change in
            let size = [change.old, change.new].compactMap { $0 }.reduce(0) { sum, version in
                sum + ((sizes[version.id] ?? nil) ?? aheadFileBytesMax + 1)
            }
            guard size <= aheadFileBytesMax, total + size <= aheadBytesMax else { return false }
            total += size
            return true
        }
    }
}
