// Writes the entries of a `LayerList` as a tar, or into a directory.

import Linux
package import SystemPackage

// Safety: bytes are handed on within the call that gives them.

package struct ListWriter {
    private let list: LayerList
    private let contents: ContentFiles
    private let checkpoint: Checkpoint

    package init(_ list: LayerList, reading contents: ContentFiles, checkpoint: @escaping Checkpoint) {
        self.list = list
        self.contents = contents
        self.checkpoint = checkpoint
    }

    /// Gives the bytes that `LayerWalk` gives for a directory with the same entries.
    func write(to archive: TarWriter, times: LayerTimes) throws {
        for entry in list.entries {
            try checkpoint()
            var header = TarEntry(
                path: entry.archivePath, kind: .regular, permissions: entry.permissions, owner: Int64(entry.owner.uid),
                group: Int64(entry.owner.gid), modified: times.time(of: entry.seconds))
            switch entry.kind {
            case .directory:
                header.kind = .directory
                try archive.begin(header)
            case .link(let digest):
                header.kind = .symbolicLink(target: try contents.target(digest, of: entry.path))
                try archive.begin(header)
            case .file(let digest):
                try unsafe contents.read(digest) { size in
                    header.size = size
                    try archive.begin(header)
                } take: { bytes in
                    try checkpoint()
                    try unsafe archive.append(bytes)
                }
            }
        }
    }

    /// Writes some entries below `root`. Directories may exist, and nothing else may.
    ///
    /// - Parameter indices: ascending, and with every directory above them.
    package func write(_ indices: some Sequence<Int>, into root: FilePath) throws {
        let top = try Directory(root)
        // A directory gets its metadata when it is left: each new entry changes its time.
        var open: [(directory: Directory, entry: LayerList.Entry)] = []
        func leave(to depth: Int) throws {
            while open.count > depth, let (directory, entry) = open.popLast() {
                try Self.setMetadata(of: directory.file(), to: entry)
            }
        }
        for index in indices {
            try checkpoint()
            let entry = list.entries[index]
            try leave(to: entry.depth)
            let parent = open.last?.directory ?? top
            let name = Array(entry.name)
            switch entry.kind {
            case .directory:
                try parent.makeDirectory(name)
                open.append((try parent.child(name), entry))
            case .link(let digest):
                try parent.makeSymbolicLink(name, to: contents.target(digest, of: entry.path))
                try parent.setMetadata(
                    of: name, owner: entry.owner.uid, group: entry.owner.gid, permissions: nil,
                    modified: FileTime(seconds: entry.seconds))
            case .file(let digest):
                let file = try parent.makeFile(name)
                var offset: Int64 = 0
                try unsafe contents.read(digest) { _ in
                } take: { bytes in
                    try checkpoint()
                    try unsafe file.write(bytes, at: offset)
                    offset += Int64(bytes.count)
                }
                try Self.setMetadata(of: file, to: entry)
            }
        }
        try leave(to: 0)
    }

    private static func setMetadata(of file: OpenFile, to entry: LayerList.Entry) throws {
        try file.setMetadata(
            owner: entry.owner.uid, group: entry.owner.gid, permissions: entry.permissions, attributes: [])
        try file.setModified(FileTime(seconds: entry.seconds))
    }
}
