// Runs `git diff-tree` for a list of changed files, with git's defaults in place of the user's configuration.
import Digests
import FileTrees
import GoCompat
import Linux
import Synchronization
import SystemPackage

final class DiffCommand: Sendable {
    /// Two trees of one repository or submodule; nil is the empty tree.
    private struct Run {
        let old: FileChange.Origin?
        let new: FileChange.Origin?
        var changes: [FileChange] = []
    }

    /// More paths are named by their common directory: git tries each pathspec on each entry.
    private static let pathspecsMax = 200

    /// Plumbing reads no `diff.algorithm`, `diff.context`, `diff.noprefix` or the like; it does read these.
    private static let settings = [
        "diff.suppressBlankEmpty=false", "diff.indentHeuristic=true", "core.abbrev=7", "core.bigFileThreshold=512m",
        "core.looseCompression=1", "core.attributesFile=/dev/null",
    ].flatMap { ["-c", $0] }

    /// The reader is kept so that its identifier stays its own.
    private let gitDirectories = Mutex<[ObjectIdentifier: (reader: ObjectReader, path: FilePath)]>([:])

    /// One process for the repository, and one for each submodule. All `changes` are between the same two commits.
    func sections(of changes: [FileChange], _ detail: FileDiffs.Detail) throws -> [PathBytes: [DiffSection]] {
        var runs: [[PathBytes?]: Run] = [:]
        func add(_ change: FileChange, _ old: FileChange.Origin?, _ new: FileChange.Origin?) {
            runs[[old?.prefix, new?.prefix], default: Run(old: old, new: new)].changes.append(change)
        }
        for change in changes {
            let old = change.old?.origin
            let new = change.new?.origin
            guard let old, let new, old.prefix != new.prefix else {
                add(change, old, new)
                continue
            }
            add(change, old, nil)
            add(change, nil, new)
        }
        // Against the other side's tree, additions and deletions need no run of their own.
        for (key, run) in runs where run.old == nil || run.new == nil {
            let prefix = key[0] ?? key[1]
            guard run.changes.allSatisfy({ $0.old == nil || $0.new == nil }), runs[[prefix, prefix]] != nil else {
                continue
            }
            runs[[prefix, prefix]]?.changes += run.changes
            runs[key] = nil
        }
        var sections: [PathBytes: [DiffSection]] = [:]
        // A path that is deleted and added again is deleted first.
        for run in runs.values.sorted(by: { $0.new == nil && $1.new != nil }) {
            sections.merge(try perform(run, detail), uniquingKeysWith: +)
        }
        return sections
    }

    private func perform(_ run: Run, _ detail: FileDiffs.Detail) throws -> [PathBytes: [DiffSection]] {
        guard let origin = run.new ?? run.old else { return [:] }
        try run.old?.objects.partialClone.prefetch(run.changes.compactMap(\.old?.id))
        try run.new?.objects.partialClone.prefetch(run.changes.compactMap(\.new?.id))
        // In its own directory and without an index, git finds no `.gitattributes`.
        let directory = try gitDirectory(of: origin.objects)
        var variables = [
            "GIT_DIR=\(directory)", "GIT_WORK_TREE=\(directory)", "GIT_INDEX_FILE=\(directory.appending("weft-none"))",
            "GIT_ATTR_NOSYSTEM=1", "GIT_DIFF_OPTS=", "GIT_LITERAL_PATHSPECS=1",
        ]
        if let old = run.old?.objects, old !== origin.objects {
            variables.append(GitProgram.alternateObjects(of: try gitDirectory(of: old)))
        }
        let prefix = GoPath.text(origin.prefix)
        var options = ["diff-tree", "-r", "-p", "--no-renames", "--src-prefix=a/\(prefix)", "--dst-prefix=b/\(prefix)"]
        // `--submodule=diff` passes neither of these on to a submodule.
        if prefix.isEmpty { options += detail == .text ? ["--full-index"] : ["--full-index", "--binary"] }
        if detail == .fullSize { options.append("--unified=999999999") }
        let trees = [run.old, run.new].map { $0?.tree.hex ?? Self.emptyTree(like: origin.tree) }
        let paths = run.changes.map { PathBytes($0.path.dropFirst(origin.prefix.count)) }
        let git = origin.objects.git
        var splitter = DiffSplitter(wanting: run.changes.map(\.path), keepsBodies: detail == .text)
        let arguments = Self.settings + options + trees + ["--"] + Self.pathspecs(paths)
        let answer = try git.begin(arguments, in: directory, variables: variables).answer { splitter.take($0) }
        guard answer.status == .exited(0) else { throw git.failure(["diff-tree"] + trees, answer, in: directory) }
        splitter.finish()
        return splitter.sections
    }

    private func gitDirectory(of objects: ObjectReader) throws -> FilePath {
        try gitDirectories.withLock { known in
            if let found = known[ObjectIdentifier(objects)] { return found.path }
            let arguments = ["rev-parse", "--path-format=absolute", "--git-common-dir"]
            let path = FilePath(GoPath.text(try objects.git.run(arguments, in: objects.repository).dropLast()))
            known[ObjectIdentifier(objects)] = (objects, path)
            return path
        }
    }

    /// Git has it without storing it.
    private static func emptyTree(like id: ObjectID) -> String {
        var hasher = Hasher(id.byteCount == 20 ? .sha1 : .sha256)
        hasher.update("tree 0\0")
        return Hexadecimal.text(hasher.finish())
    }

    /// An argument must be UTF-8, which a path need not be. None stands for all paths.
    private static func pathspecs(_ paths: [PathBytes]) -> [String] {
        let texts = paths.compactMap { String(validating: $0, as: UTF8.self) }
        if texts.count == paths.count, texts.count <= pathspecsMax { return texts }
        var common = paths.first?[...] ?? []
        for path in paths { common = common.prefix(zip(common, path).prefix { $0 == $1 }.count) }
        let directory = common[..<(common.lastIndex(of: GoPath.slash) ?? 0)]
        return String(validating: directory, as: UTF8.self).flatMap { $0.isEmpty ? nil : [$0] } ?? []
    }
}
