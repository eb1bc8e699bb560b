// Finds out which of some files other processes have changed, and which they have only opened.
import Dispatch
import Glibc
import Synchronization

/// The watch is on the files' directories: an overlay gives a hard-linked file a new inode whenever its dentry is evicted.
/// It does not see `stat`, `readlink`, or a listing.
package final class FileUseWatch {
    package enum Use: Sendable {
        /// It was removed, or has another kind, owner, mode, size or time.
        case changed
        /// It is unchanged, and was opened or could not be watched.
        case opened
        case unused
    }

    private struct Entry: Hashable {
        let directory: CInt
        let name: [UInt8]
    }

    private final class Opens: Sendable {
        let watch: DirectoryWatch
        let unopened = Mutex<Set<Entry>>([])

        init(_ watch: DirectoryWatch) { self.watch = watch }

        func drain() {
            unopened.withLock { unopened in
                let isComplete = try? watch.drain { unopened.remove(Entry(directory: $0, name: $1)) }
                if isComplete != true { unopened = [] }
            }
        }
    }

    private let root: Handle
    private var files: [FileName: (status: FileStatus, entry: Entry?)] = [:]
    /// Nil if the user has no inotify instance left.
    private let opens = (try? DirectoryWatch()).map(Opens.init)
    private var source: (any DispatchSourceRead)?

    /// - Parameter paths: relative to `root`. Those that do not exist are left out.
    package init(_ paths: some Sequence<FileName>, below root: Handle) throws {
        self.root = root
        for path in paths {
            guard let (status, directory, name) = try find(path) else { continue }
            let number = try? opens?.watch.add(Kernel.procLink(of: directory))
            withExtendedLifetime(directory) {}
            files[path] = (status, number.map { Entry(directory: $0, name: name.content) })
        }
        guard let opens else { return }
        let entries = Set(files.values.compactMap(\.entry))
        opens.unopened.withLock { $0 = entries }
        // The other files of the directories would fill the queue during a long run.
        source = DispatchSource.makeReadSource(fileDescriptor: opens.watch.handle.raw, queue: .global())
        source?.setEventHandler { opens.drain() }
        // The descriptor must stay open until the source has let go of it.
        source?.setCancelHandler { withExtendedLifetime(opens) {} }
        source?.activate()
    }

    deinit { source?.cancel() }

    /// The processes must have ended.
    package func uses() throws -> [FileName: Use] {
        opens?.drain()
        let unopened = opens?.unopened.withLock { $0 } ?? []
        var uses: [FileName: Use] = [:]
        for (path, file) in files {
            let isSame = try find(path).map { Self.isSame($0.status, file.status) } ?? false
            uses[path] = !isSame ? .changed : file.entry.map(unopened.contains) == true ? .unused : .opened
        }
        return uses
    }

    /// It follows no link.
    private func find(_ path: FileName) throws(SystemError) -> (status: FileStatus, directory: Handle, name: FileName)?
    {
        let name = path.components.last ?? .itself
        let parent = try FileName(bytes: path.content.dropLast(name.content.count) + [UInt8(ascii: ".")])
        do {
            let directory = try Kernel.open(parent, at: root, flags: Kernel.pathOnly | O_DIRECTORY, .beneath)
            return try Kernel.status(name, at: directory).map { ($0, directory, name) }
        } catch  where [ENOENT, ENOTDIR, ELOOP].contains(error.code) { return nil }
    }

    /// The entries of a directory do not count.
    private static func isSame(_ one: FileStatus, _ other: FileStatus) -> Bool {
        one.kind == other.kind && one.hasAccess(of: other)
            && (one.kind == .directory || one.size == other.size && one.modified == other.modified)
    }
}
