// What one instruction takes of a context, on its way to a directory of this host or to another node.
import BlobStore
import Fetching
import FileTrees
import Git
import GoCompat
import Stages
import SystemPackage

struct SelectedFiles {
    private let context: ContextTree
    private let files: ContextTree.Files
    /// In the context: those of the committed files, then those of the added ones.
    private let paths: [PathBytes]
    /// Unix seconds, as `CheckoutTimes` gives them. `directories` has all that the files lie in, by their paths in the
    /// context.
    private let times: (files: [Int64], added: [Int64], directories: [PathBytes: Int64])

    init(_ patterns: [String], of context: ContextTree) throws {
        let files = try context.selected(patterns)
        let scope = context.scope
        let checkout = CheckoutTimes(workTree: context.tree.workTree)
        paths = files.committed.map { GoPath.relative($0.path, to: scope) } + files.added.map(\.path)
        let directories = Array(GoPath.ancestors(of: paths))
        self.context = context
        self.files = files
        times = (
            checkout.times(of: files.committed.map(\.path)),
            checkout.times(of: files.added.map { context.fromTop($0.path) }),
            Dictionary(uniqueKeysWithValues: zip(directories, checkout.times(of: directories.map(context.fromTop))))
        )
    }

    var snapshot: ContextSnapshot {
        let contents = context.tree.contents
        let added = (files.added, context.added)
        let tree = WritableTree(
            files.committed, at: paths, from: contents, added: added,
            times: (times.files + times.added, times.directories))
        return ContextSnapshot(tree, of: files.committed, from: contents, hashes: context.hashes, added: added)
    }

    /// The files by the digests of their bytes, and the directories that hold them.
    func shipped() throws -> (files: [ShippedFile], folders: [ContextDirectory]) {
        let contents = context.tree.contents
        let digests = try context.hashes.digests(of: files.committed, from: contents)
        var shipped: [ShippedFile] = []
        for ((file, digest), (path, time)) in zip(zip(files.committed, digests), zip(paths, times.files)) {
            shipped.append(ShippedFile(file, at: path, digest: digest, time: time, in: contents))
        }
        if let added = context.added {
            for ((file, content), time) in zip(zip(files.added, try added.contents(of: files.added)), times.added) {
                guard let digest = content.digest else { continue }
                let entry = ContextEntry(path: file.path, kind: file.kind.shipped, digest: digest.blob, modified: time)
                shipped.append(ShippedFile(entry: entry, source: .onDisk(file, added)))
            }
        }
        return (shipped, ContextDirectory.sorted(times.directories))
    }
}
