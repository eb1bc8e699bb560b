// A file as other nodes know it: its entry in a request, and its part in the name of a context.
import Digests
import FileTrees
import Stages

/// A file of a context, or of the web.
struct ShippedFile: Sendable {
    enum Source: Sendable {
        case listed(TreeFile, any FileContents)
        case onDisk(AddedFiles.File, AddedFiles)
    }

    let entry: ContextEntry
    let source: Source
}

extension ShippedFile {
    init(_ file: TreeFile, at path: PathBytes, digest: ContentDigest, time: Int64, in contents: any FileContents) {
        entry = ContextEntry(
            path: path, kind: file.kind.shipped, digest: digest.blob, objectID: file.isGitBlob ? file.id.bytes : nil,
            modified: time)
        source = .listed(file, contents)
    }
}

extension ContextDirectory {
    static func sorted(_ times: [PathBytes: Int64]) -> [ContextDirectory] {
        times.map { ContextDirectory(path: $0.key, modified: $0.value) }.sorted {
            $0.path.lexicographicallyPrecedes($1.path)
        }
    }
}

extension ContextDigest {
    /// Gives what `ShippedContext.name` does for their entries. Only files that are no blobs of git are hashed.
    mutating func add(
        _ files: [TreeFile], at paths: some Sequence<PathBytes>, from contents: any FileContents, _ hashes: BlobHashes
    ) throws {
        var digests = try hashes.digests(of: files.filter { !$0.isGitBlob }, from: contents).makeIterator()
        for (file, path) in zip(files, paths) {
            let digest = file.isGitBlob ? nil : digests.next()
            add(
                path: path, kind: file.kind.shipped, content: digest?.blob.rawBytes ?? file.id.bytes,
                isGit: digest == nil)
        }
    }
}

extension FileKind {
    var shipped: ContextEntry.Kind {
        switch self {
        case .link: .link
        case .executable: .executable
        default: .file
        }
    }
}
