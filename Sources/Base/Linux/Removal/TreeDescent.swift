// The way from where a tree stands down to the folder that is being emptied, and up again until nothing is left.
import SystemPackage

/// Down by name and up by `..`: the deepest tree takes no more descriptors than a flat one.
struct TreeDescent {
    private struct Level {
        let folder: OpenFolder.Identity
        /// Folders in it that are still there; the last one is being emptied.
        var folders: [[CChar]] = []
        /// How often the last one was entered.
        var entryCount = 0
    }

    /// Somebody may put new files into a folder, or move one, while it is emptied; not for ever.
    private static let entriesMax = 32
    /// Bytes asked of the kernel at once.
    private static let recordBytes = 32 << 10

    /// Holds the tree, and is left as it is.
    private let top: OpenFolder
    /// The path of `top` with its final slash, for messages.
    private let place: [UInt8]
    private var current: OpenFolder
    private var levels: [Level]
    private var records = [UInt8](repeating: 0, count: Self.recordBytes)

    init(to name: [CChar], in top: OpenFolder, place: [UInt8]) {
        self.top = top
        self.place = place
        current = top
        levels = [Level(folder: top.identity, folders: [name])]
    }

    mutating func removeAll() throws(RemovalError) {
        while let last = levels.indices.last {
            guard let name = levels[last].folders.last else {
                leave()
                continue
            }
            if try remove(name) {
                levels[last].folders.removeLast()
                levels[last].entryCount = 0
            } else {
                try enter(name)
            }
        }
    }

    private func remove(_ name: [CChar]) throws(RemovalError) -> Bool {
        do throws(Errno) { return try current.remove(name) } catch { throw failure(name, error) }
    }

    private mutating func enter(_ name: [CChar]) throws(RemovalError) {
        let last = levels.count - 1
        levels[last].entryCount += 1
        guard levels[last].entryCount <= Self.entriesMax else { throw failure(name, .directoryNotEmpty) }
        do throws(Errno) {
            current = try current.child(name)
        } catch {
            switch error {
            // It is gone, or no folder any more.
            case .noSuchFileOrDirectory, .notDirectory, .tooManySymbolicLinkLevels: return
            default: throw failure(name, error)
            }
        }
        levels.append(Level(folder: current.identity))
        try removeFiles()
    }

    /// Folders wait until all files beside them are gone.
    private mutating func removeFiles() throws(RemovalError) {
        while let entries = try nextEntries() {
            for entry in entries {
                let isGone = try entry.isFolder ? false : remove(entry.name)
                if !isGone { levels[levels.count - 1].folders.append(entry.name) }
            }
        }
    }

    private mutating func nextEntries() throws(RemovalError) -> [OpenFolder.Entry]? {
        do throws(Errno) { return try current.nextEntries(&records) } catch { throw failure(nil, error) }
    }

    /// Who comes up elsewhere than he went down was moved with his folder. What is there is not the tree's: he begins
    /// anew at the top.
    private mutating func leave() {
        levels.removeLast()
        if levels.count > 1, let above = try? current.parent(), above.identity == levels[levels.count - 1].folder {
            current = above
        } else {
            levels = Array(levels.prefix(1))
            current = top
        }
    }

    /// `name` is in the folder that is being emptied; nil: that folder itself.
    private func failure(_ name: [CChar]?, _ code: Errno) -> RemovalError {
        var names = levels.dropLast().compactMap(\.folders.last)
        if let name { names.append(name) }
        let texts = names.map { name in name.dropLast().map { UInt8(bitPattern: $0) } }
        return RemovalError(path: place + texts.joined(separator: [UInt8(ascii: "/")]), code: code)
    }
}
