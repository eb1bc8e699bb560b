// A temporary copy of the user's index, in which git re-reads every file whose stat data cannot be trusted.
import FileTrees
import Glibc
import Linux
import SystemPackage

final class PrivateIndex {
    private let scratch: ScratchDirectory
    private let repository: Repository

    private var path: FilePath { scratch.path.appending("index") }

    /// Without an index of the user's it holds HEAD.
    ///
    /// - Parameter readsAssumedUnchanged: whether files marked `--assume-unchanged` are read, too.
    init(of repository: Repository, readsAssumedUnchanged: Bool) throws(GitError) {
        self.repository = repository
        scratch = try ScratchDirectory(for: repository.git.owner)
        guard let original = try? IndexFile(repository.indexPath) else {
            _ = try run(["read-tree", repository.head.hex])
            return
        }
        do { try copy(original) } catch {
            throw .system(operation: "copying git's index", path: path.string, code: error as? Errno ?? .ioError)
        }
        try repository.git.owner?.take(path)
        var entries = repository.indexEntries(at: path)
        if entries?.isSplit == true {
            _ = try run(["update-index", "--no-split-index"])
            entries = repository.indexEntries(at: path)
        }
        let unreliable = (entries?.unreliable(in: repository.workTree) ?? []).filter {
            readsAssumedUnchanged || !$0.isAssumedUnchanged
        }
        if unreliable.isEmpty { return }
        // An entry that is set this way has no stat data and no flags.
        let lines = unreliable.flatMap { entry -> [UInt8] in
            guard let id = entry.id else { return [] }
            return Array("\(String(entry.mode, radix: 8)) \(id.hex)\t".utf8) + entry.path + [0]
        }
        _ = try run(["update-index", "-z", "--index-info"], input: lines)
    }

    deinit { scratch.remove() }

    /// Runs git in the work tree with this index.
    func run(_ arguments: [String], input: [UInt8] = []) throws(GitError) -> [UInt8] {
        let answer = try ask(arguments, input: input)
        guard answer.status == .exited(0) else {
            throw repository.git.failure(arguments, answer, in: repository.workTree)
        }
        return answer.output
    }

    /// The index stays one file, so that `IndexEntries` sees all of it.
    func ask(_ arguments: [String], input: [UInt8] = []) throws(GitError) -> GitProgram.Answer {
        try repository.git.ask(
            ["-c", "core.splitIndex=false"] + arguments, in: repository.workTree, input: input,
            variables: ["GIT_INDEX_FILE=\(path.string)"])
    }

    /// Git is asked only about an index that `IndexEntries` does not understand.
    func submodules() throws(GitError) -> [(path: PathBytes, commit: ObjectID)] {
        if let entries = repository.indexEntries(at: path) { return entries.submodules }
        // `<mode> <id> <stage> TAB <path>`
        return try run(["ls-files", "-z", "--stage"]).split(separator: 0).compactMap { entry in
            guard entry.starts(with: "160000 ".utf8), let tab = entry.firstIndex(of: UInt8(ascii: "\t")) else {
                return nil
            }
            return ObjectID(hex: entry[..<tab].dropFirst(7).dropLast(2)).map { (PathBytes(entry[(tab + 1)...]), $0) }
        }
    }

    /// The copy keeps the mtime: git re-reads the files that are as new as their index ("racily clean" entries).
    private func copy(_ original: IndexFile) throws {
        let options: FileDescriptor.OpenOptions = [.create, .exclusiveCreate, .closeOnExec]
        let file = try FileDescriptor.open(path, .writeOnly, options: options, permissions: .ownerReadWrite)
        try file.closeAfter {
            _ = try file.writeAll(original.bytes())
            guard unsafe futimens(file.rawValue, [original.modified, original.modified]) == 0 else {
                throw Errno(rawValue: errno)
            }
        }
    }
}

extension Repository {
    var indexPath: FilePath { gitDirectory.appending("index") }

    func indexEntries(at path: FilePath) -> IndexEntries? { IndexEntries(at: path, idBytes: head.hex.utf8.count / 2) }
}
