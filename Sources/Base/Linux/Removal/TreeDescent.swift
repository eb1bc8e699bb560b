// The way from where a tree stands down to the directory that is being emptied, and up again until nothing is left.
import Glibc
import SystemPackage

/// Down by name and up by `..`: the deepest tree takes no more descriptors than a flat one.
struct TreeDescent {
    private struct Level {
        /// Nil at the top, which is held open.
        let identity: FileStatus.Identity?
        /// Directories in it that are still there; the last one is being emptied.
        var directories: [FileName] = []
        /// How often the last one was entered.
        var entryCount = 0
    }

    /// Another process may put new files into a directory, or move one, while it is emptied; not for ever.
    private static let entriesMax = 32

    /// Holds the tree, and is left as it is.
    private let top: Handle
    /// The path of `top` with its final slash, for messages.
    private let place: [UInt8]
    private var current: Handle
    private var levels: [Level]
    private let reader = DirectoryReader()

    init(to name: FileName, in top: Handle, place: [UInt8]) {
        self.top = top
        self.place = place
        current = top
        levels = [Level(identity: nil, directories: [name])]
    }

    mutating func removeAll() throws(RemovalError) {
        while let last = levels.indices.last {
            guard let name = levels[last].directories.last else {
                leave()
                continue
            }
            if try remove(name) {
                levels[last].directories.removeLast()
                levels[last].entryCount = 0
            } else {
                try enter(name)
            }
        }
    }

    private func remove(_ name: FileName) throws(RemovalError) -> Bool {
        do { return try current.removeIfEmpty(name) } catch { throw failure(name, error.reason) }
    }

    private mutating func enter(_ name: FileName) throws(RemovalError) {
        let last = levels.count - 1
        levels[last].entryCount += 1
        guard levels[last].entryCount <= Self.entriesMax else { throw failure(name, .directoryNotEmpty) }
        do {
            let child = try current.openForEmptying(name)
            current = child.handle
            levels.append(Level(identity: child.identity))
        } catch {
            switch error.reason {
            // It is gone, or no directory any more.
            case .noSuchFileOrDirectory, .notDirectory, .tooManySymbolicLinkLevels: return
            default: throw failure(name, error.reason)
            }
        }
        try removeFiles()
    }

    /// Directories wait until all files beside them are gone.
    private mutating func removeFiles() throws(RemovalError) {
        while let entries = try nextEntries() {
            for entry in entries {
                let name = FileName(unchecked: entry.name)
                let isGone = try entry.kind == .directory ? false : remove(name)
                if !isGone { levels[levels.count - 1].directories.append(name) }
            }
        }
    }

    private func nextEntries() throws(RemovalError) -> [DirectoryEntry]? {
        do { return try reader.next(in: current) } catch {
            guard error.code == ENOENT else { throw failure(nil, error.reason) }
            return nil
        }
    }

    /// If `..` is not the directory that was entered from, this one was moved, and what is around it is not the tree's:
    /// the descent begins again at the top.
    private mutating func leave() {
        levels.removeLast()
        if let identity = levels.last?.identity, let above = current.parent(if: identity) {
            current = above
        } else {
            levels = Array(levels.prefix(1))
            current = top
        }
    }

    /// `name` is in the directory that is being emptied; nil: that directory itself.
    private func failure(_ name: FileName?, _ code: Errno) -> RemovalError {
        var names = levels.dropLast().compactMap(\.directories.last)
        if let name { names.append(name) }
        return RemovalError(path: place + names.map(\.content).joined(separator: [UInt8(ascii: "/")]), code: code)
    }
}
