// Merges layers in overlay form into one directory, as an overlay of them would show them.
import Layers
import Linux
import SystemPackage

// Safety: the copy buffer lives for one call.

/// The merger creates new directories, and hard-links the files to those of the layers. That is safe because nobody
/// writes to a layer's files.
final class LayerMerger {
    private let target: Directory
    private let checkpoint: Checkpoint

    init(into target: Directory, _ checkpoint: @escaping Checkpoint) {
        self.target = target
        self.checkpoint = checkpoint
    }

    /// A level is a directory that is being filled. It has the names that are still to be merged, and the time that the
    /// directory gets afterwards.
    private struct Level {
        var names: [[UInt8]]
        let modified: FileTime
    }

    /// Merges `layer` on top of the target. Directories in `implied` that exist already keep their metadata.
    func add(_ layer: Directory, implied: Set<[UInt8]> = []) throws {
        let from = TreeCursor(at: layer)
        let into = TreeCursor(at: target)
        var place: [[UInt8]] = []
        var levels = [try begin(from.current, into.current)]
        while var level = levels.popLast() {
            if let name = level.names.popLast() {
                levels.append(level)
                place.append(name)
                let isThere = try into.current.status(of: name)?.kind == .directory
                if !isThere {
                    try into.current.removeTree(name)
                    try into.current.makeDirectory(name)
                }
                try from.descend(name)
                try into.descend(name)
                let isImplied = isThere && !implied.isEmpty && implied.contains(Self.path(place))
                levels.append(try begin(from.current, into.current, isImplied: isImplied))
            } else {
                // Filling it changed its time.
                try into.current.file().setModified(level.modified)
                if levels.isEmpty { return }
                place.removeLast()
                try from.ascend()
                try into.ascend()
            }
        }
    }

    private static func path(_ names: [[UInt8]]) -> [UInt8] { Array(names.joined(separator: [UInt8(ascii: "/")])) }

    /// Merges the metadata and the entries of one directory, except for its subdirectories.
    private func begin(_ from: Directory, _ into: Directory, isImplied: Bool = false) throws -> Level {
        try checkpoint()
        let source = try from.file()
        let status = try from.status()
        let modified = try isImplied ? into.status().modified : status.modified
        if try source.isOpaque { for name in try into.names() { try into.removeTree(name) } }
        if !isImplied { try copyMetadata(source, status, to: into.file()) }
        var directories: [[UInt8]] = []
        for name in try from.names() {
            guard let status = try from.status(of: name) else { continue }
            if status.kind == .directory {
                directories.append(name)
                continue
            }
            try into.removeTree(name)
            if !status.isWhiteout { try link(name, status, from, into) }
        }
        return Level(names: directories, modified: modified)
    }

    private func link(_ name: [UInt8], _ status: FileStatus, _ from: Directory, _ into: Directory) throws {
        do { try into.makeHardLink(name, to: name, in: from) } catch LayerError.system(_, _, .tooManyLinks) {
            // The file has reached the file system's limit of hard links. A copy looks the same in the overlay.
            guard status.kind == .regular else {
                throw LayerError.system(
                    action: "link", path: PathText.printable(name), code: .tooManyLinks)
            }
            try copy(name, status, from, into)
        }
    }

    private func copy(_ name: [UInt8], _ status: FileStatus, _ from: Directory, _ into: Directory) throws {
        let source = try from.openFile(name)
        let copy = try into.makeFile(name)
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: BlobDirectory.chunkBytes, alignment: 16)
        defer { unsafe buffer.deallocate() }
        var offset: Int64 = 0
        while true {
            try checkpoint()
            let count = try unsafe source.read(into: buffer)
            if count == 0 { break }
            try unsafe copy.write(UnsafeRawBufferPointer(rebasing: buffer[..<count]), at: offset)
            offset += Int64(count)
        }
        try copyMetadata(source, status, to: copy)
        try copy.setModified(status.modified)
    }

    /// The upper directory's attributes hide the lower one's altogether.
    private func copyMetadata(_ source: OpenFile, _ status: FileStatus, to file: OpenFile) throws {
        let carried = try source.carriedAttributes()
        for old in try file.carriedAttributes() where !carried.contains(where: { $0.name == old.name }) {
            try file.removeAttribute(old.name)
        }
        try file.setMetadata(
            owner: status.owner, group: status.group, permissions: status.permissions, attributes: carried)
    }
}
