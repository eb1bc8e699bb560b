// An image's files in a private directory of this process, which may have modes that keep their owner out.
import Digests
import Glibc
import Layers
import Linux
import Publishing
import SystemPackage

/// Nobody else changes the tree, so a path whose parents were seen as directories leads through no link.
struct WrittenTree {
    private let root: Handle

    init(_ path: FilePath) throws { root = try Kernel.openDirectory(FileName(path.string)) }

    /// Gives the count of files and directories whose mode was changed.
    func makeReadable() throws -> Int { try walk { _ in } }

    /// Of the regular files, by their paths. Makes them readable.
    func digests() throws -> [(name: String, digest: BlobDigest)] {
        var files: [(name: String, digest: BlobDigest)] = []
        _ = try walk { path in
            let file = try Kernel.open(FileName(bytes: path), at: root, flags: O_RDONLY | O_NOFOLLOW)
            var hasher = Digests.Hasher(.sha256)
            while case let chunk = try Kernel.readChunk(file), !chunk.isEmpty {
                try Task.checkCancellation()
                hasher.update(chunk)
            }
            files.append((String(decoding: path, as: UTF8.self), BlobDigest(finishing: hasher)))
        }
        return files.sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
    }

    /// The regular files directly in an absolute `directory`.
    ///
    /// - Parameter bytesMax: of all together.
    func files(in directory: String, bytesMax: Int) throws -> [(name: String, bytes: [UInt8])] {
        let prefix = Array((directory + "/").utf8.dropFirst())
        var files = [(name: String, bytes: [UInt8])]()
        var left = bytesMax
        _ = try walk { path in
            let name = path.dropFirst(prefix.count)
            guard path.starts(with: prefix), !name.contains(UInt8(ascii: "/")) else { return }
            let file = try Kernel.open(FileName(bytes: path), at: root, flags: O_RDONLY | O_NOFOLLOW)
            left -= Int(try Kernel.status(of: file).size)
            guard left >= 0 else {
                throw PublishingError("the files in \(directory) have more than \(bytesMax >> 20) MiB")
            }
            files.append((String(decoding: name, as: UTF8.self), try Kernel.readAll(file, limit: bytesMax)))
        }
        return files
    }

    private func walk(_ visitFile: ([UInt8]) throws -> Void) throws -> Int {
        var waiting = try Directory(duplicating: root.descriptor).names()
        var changedCount = 0
        while let path = waiting.popLast() {
            try Task.checkCancellation()
            let name = try FileName(bytes: path)
            guard let status = try Kernel.status(name, at: root), [.directory, .regular].contains(status.kind) else {
                continue
            }
            let needed: UInt32 = status.kind == .directory ? 0o500 : 0o400
            if status.permissions & needed != needed {
                try Kernel.changeMode(name, at: root, status.permissions | needed)
                changedCount += 1
            }
            guard status.kind == .directory else {
                try visitFile(path)
                continue
            }
            let directory = try Kernel.open(name, at: root, flags: O_RDONLY | O_DIRECTORY | O_NOFOLLOW)
            defer { withExtendedLifetime(directory) {} }
            waiting += try Directory(duplicating: directory.descriptor).names().map { path + [UInt8(ascii: "/")] + $0 }
        }
        return changedCount
    }
}
