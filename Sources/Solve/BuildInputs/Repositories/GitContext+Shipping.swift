// The files of a git context by name and by digest, for step keys and for other nodes.
import Digests
import FileTrees
import Git
import Stages

extension GitContext {
    /// The `ContextDigest`. Only files that a filter makes are read.
    func name(_ hashes: BlobHashes) throws -> String {
        var name = ContextDigest()
        try name.add(files, at: paths, from: contents, hashes)
        for entry in try generatedFiles().map(\.entry) {
            name.add(path: entry.path, kind: entry.kind, content: entry.digest.rawBytes, isGit: false)
        }
        for path in emptyDirectories { name.add(Self.emptyFolder(path, modified: 0)) }
        return name.finish()
    }

    func shipped(_ hashes: BlobHashes) throws -> (files: [ShippedFile], folders: [ContextDirectory]) {
        let digests = try hashes.digests(of: files, from: contents)
        let times = times()
        let shipped = files.indices.map { index in
            ShippedFile(files[index], at: paths[index], digest: digests[index], time: times.files[index], in: contents)
        }
        let empty = Set(emptyDirectories)
        let folders = ContextDirectory.sorted(times.directories).map {
            empty.contains($0.path) ? Self.emptyFolder($0.path, modified: $0.modified) : $0
        }
        return (shipped + (try generatedFiles()), folders)
    }

    /// Only a folder with permissions exists without an entry.
    private static func emptyFolder(_ path: PathBytes, modified: Int64) -> ContextDirectory {
        ContextDirectory(path: path, modified: modified, permissions: 0o755)
    }

    private func generatedFiles() throws -> [ShippedFile] {
        guard let generated else { return [] }
        return try generated.contents().compactMap { file, content in
            content.digest.map {
                let entry = ContextEntry(path: file.path, kind: file.kind.shipped, digest: $0.blob)
                return ShippedFile(entry: entry, source: .onDisk(file, generated))
            }
        }
    }
}
