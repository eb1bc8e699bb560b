// Walks a folder on several threads: lists it, looks at its files, and hashes those that are wanted.
import Glibc
import GoCompat
import Linux
import Synchronization

// Safety: names live in arrays of folders that outlive the walk.

/// Folders are opened from the root by their path, files by their name in an open folder; no link is followed.
final class TreeWalk: Sendable {
    /// Bytes of the names of all files and folders.
    static let nameBytesMax = 1 << 30
    /// Files that one thread takes at a time.
    static let batchCount = 64
    /// Files that all threads together hold open to be read later.
    private static let askedMax = 256

    /// Which files are read; all are looked at.
    enum Reading: Sendable {
        case all, nothing
        /// Those at paths, from the walk's root, that are in the set.
        case some(Set<PathBytes>)

        var isSomethingRead: Bool { if case .nothing = self { false } else { true } }
    }

    private enum Work: Sendable {
        case folder(WalkedDirectory)
        case files(OpenedDirectory, Range<Int>)
    }

    /// A listed folder, held open until its files are done.
    private final class OpenedDirectory: Sendable {
        let handle: Handle
        let folder: WalkedDirectory
        let files: [UInt32]

        init(_ handle: Handle, _ folder: WalkedDirectory) {
            self.handle = handle
            self.folder = folder
            files = folder.filesByInode()
        }
    }

    /// What one thread has begun and not finished.
    private struct Worker: ~Copyable {
        var reader: FileReader
        /// Open files of the current range, by their places in its folder.
        var asked: [(place: Int, waiting: FileReader.Waiting)] = []
        var large: [(place: Int, file: FileReader.Large)] = []
        /// The files in the reader's batch. It spans folders, since most of them have too few files to fill the lanes.
        var batched: [(folder: WalkedDirectory, place: Int)] = []

        mutating func keep(
            _ identity: FileIdentity, _ digest: ContentDigest?, at place: Int, in folder: WalkedDirectory
        ) {
            if let digest { return folder.set(place, identity: identity, digest: digest) }
            batched.append((folder, place))
            if reader.isBatchFull { finishBatch() }
        }

        mutating func finishBatch() {
            for ((folder, place), file) in zip(batched, reader.finishBatch()) {
                folder.set(place, identity: file.identity, digest: file.digest)
            }
            batched.removeAll(keepingCapacity: true)
        }

        mutating func abandonOpenFiles() {
            while let (_, waiting) = asked.popLast() { FileReader.abandon(waiting) }
            while let (_, file) = large.popLast() { FileReader.abandon(file) }
        }
    }

    private let root: DiskDirectory
    /// The one entry of the root that counts, and is no folder; nil: all.
    private let only: PathBytes?
    /// What it rejects is neither entered nor read; nil accepts everything.
    private let matcher: (any PathMatcher)?
    /// As `TreeHasher.skipsFolder`.
    private let skipsFolder: (@Sendable (PathBytes) -> Bool)?
    private let reading: Reading
    private let order: WalkedDirectory.Order
    private let threadCount: Int
    private let index: FileIndex.Snapshot?
    private let progress: HashProgress?
    private let stack: WorkStack<Work>
    private let failure = Mutex<FileTreeError?>(nil)
    private let entryCount = Atomic(0)
    private let nameBytes = Atomic(0)
    private let found = Mutex<[(identity: FileIdentity, digest: ContentDigest)]>([])
    let top = WalkedDirectory(path: [], depth: 0)

    init(
        _ root: consuming DiskDirectory, _ reading: Reading, _ order: WalkedDirectory.Order, only: PathBytes?,
        matcher: (any PathMatcher)?, skipsFolder: (@Sendable (PathBytes) -> Bool)?, threadCount: Int,
        index: FileIndex.Snapshot?, progress: HashProgress?
    ) {
        self.root = root
        self.only = only
        self.matcher = matcher
        self.skipsFolder = skipsFolder
        self.reading = reading
        self.order = order
        self.threadCount = threadCount
        self.index = index
        self.progress = progress
        stack = WorkStack([.folder(top)])
    }

    /// What may be remembered: files that were read, and were settled before.
    var read: [(identity: FileIdentity, digest: ContentDigest)] { found.withLock { $0 } }

    /// Throws the first fault that a thread came to; the others stop then.
    func run() throws(FileTreeError) {
        stack.run(on: threadCount) { [self] in work() }
        if let failure = failure.withLock({ $0 }) { throw failure }
    }

    private func work() {
        var worker = Worker(reader: FileReader(index: index, progress: progress))
        let directories = DirectoryReader(bufferBytes: DirectoryEntries.bufferBytes)
        while let work = stack.take() {
            do throws(FileTreeError) {
                switch work {
                case .folder(let folder): try list(folder, directories, &worker)
                case .files(let opened, let range): try hash(range, in: opened, &worker)
                }
            } catch {
                worker.abandonOpenFiles()
                failure.withLock { $0 = $0 ?? error }
                stack.stop()
            }
            stack.done()
        }
        worker.finishBatch()
        found.withLock { $0 += worker.reader.found }
    }

    private func list(
        _ folder: WalkedDirectory, _ directories: DirectoryReader, _ worker: inout Worker
    ) throws(FileTreeError) {
        let text = path(folder.path)
        let handle = try root.handle(ofFolder: folder.path)
        var listing = DirectoryEntries(of: handle, path: text, filter: filter(in: folder.path))
        if let skipsFolder {
            let parent = PathBytes(root.path.utf8) + [GoPath.slash] + folder.path + [GoPath.slash]
            listing.skipsFolder = { skipsFolder(parent + $0) }
        }
        if let only { try listing.add(only, 0, kind: nil) } else { try listing.read(directories) }
        try count(listing)
        guard listing.folders.isEmpty || folder.depth + 1 < FileTree.depthMax else {
            throw .tooDeep(path: text, limit: FileTree.depthMax)
        }
        let children = listing.folders.map { name in
            let path = folder.path.isEmpty ? name : folder.path + [GoPath.slash] + name
            return WalkedDirectory(path: path, depth: folder.depth + 1)
        }
        folder.fill(names: listing.names, entries: listing.entries, children: children, targets: listing.targets)
        folder.specialFiles = listing.specialFiles
        if matcher != nil { folder.status = (try? Kernel.status(of: handle)).map(DiskStatus.init) }
        let opened = OpenedDirectory(handle, folder)
        try hashFiles(of: opened, &worker)
        folder.sort(order, filesByInode: opened.files)
    }

    private func filter(in directory: PathBytes) -> DirectoryEntries.Filter? {
        guard let matcher else { return nil }
        let prefix = directory.isEmpty ? [] : directory + [GoPath.slash]
        return { name, isDirectory in
            isDirectory ? matcher.isOfInterest(prefix + name) : matcher.isMatched(prefix + name)
        }
    }

    /// The first batch is for this thread. Others may take the rest, before they open further folders: so few are open.
    private func hashFiles(of opened: OpenedDirectory, _ worker: inout Worker) throws(FileTreeError) {
        stack.add(opened.folder.children.map { .folder($0) })
        let starts = stride(from: Self.batchCount, to: opened.files.count, by: Self.batchCount)
        stack.add(starts.map { .files(opened, $0..<min($0 + Self.batchCount, opened.files.count)) })
        try hash(0..<min(Self.batchCount, opened.files.count), in: opened, &worker)
    }

    private func count(_ listing: DirectoryEntries) throws(FileTreeError) {
        let entries = entryCount.add(listing.entries.count, ordering: .relaxed).newValue
        guard entries <= FileTree.filesMax else { throw .tooManyFiles(limit: FileTree.filesMax) }
        let bytes = nameBytes.add(listing.names.count, ordering: .relaxed).newValue
        guard bytes <= Self.nameBytesMax else { throw .tooManyNames(bytesMax: Self.nameBytesMax) }
    }

    /// Small files in memory first; meanwhile the disk is asked for the rest.
    private func hash(_ range: Range<Int>, in opened: OpenedDirectory, _ worker: inout Worker) throws(FileTreeError) {
        for place in opened.files[range].lazy.map(Int.init) {
            try named(place, in: opened.folder) { () throws(FileReader.Fault) in try look(place, in: opened, &worker) }
            if (worker.asked.count + worker.large.count) * threadCount >= Self.askedMax { try end(in: opened, &worker) }
        }
        try end(in: opened, &worker)
        progress?.add(fileCount: range.count)
    }

    /// The files that are still open: the large ones, then those that were asked for, in the order of asking.
    private func end(in opened: OpenedDirectory, _ worker: inout Worker) throws(FileTreeError) {
        if !worker.large.isEmpty {
            let large = worker.large
            worker.large = []
            for (place, attempt) in zip(large.map(\.place), worker.reader.end(large: large.map(\.file))) {
                try named(place, in: opened.folder) { () throws(FileReader.Fault) in
                    try keep(attempt, place, in: opened, &worker)
                }
            }
        }
        worker.asked.reverse()
        while let (place, waiting) = worker.asked.popLast() {
            try named(place, in: opened.folder) { () throws(FileReader.Fault) in
                try keep(try worker.reader.end(waiting), place, in: opened, &worker)
            }
        }
    }

    /// Adds the path to a fault.
    private func named(
        _ place: Int, in folder: WalkedDirectory, _ body: () throws(FileReader.Fault) -> Void
    ) throws(FileTreeError) {
        do throws(FileReader.Fault) {
            try body()
        } catch {
            throw error.at(path(folder.path(of: folder.entry(place))))
        }
    }

    private func look(_ place: Int, in opened: OpenedDirectory, _ worker: inout Worker) throws(FileReader.Fault) {
        let entry = opened.folder.entry(place)
        let text = unsafe opened.folder.text(of: entry)
        guard isWanted(entry, in: opened.folder) else {
            let identity = try unsafe FileReader.identity(of: text, in: opened.handle.raw)
            guard identity.isFile else { throw .changed }
            return opened.folder.set(place, identity: identity, digest: nil)
        }
        switch try unsafe worker.reader.begin(text, in: opened.handle.raw) {
        case .asked(let waiting): worker.asked.append((place, waiting))
        case .large(let file): worker.large.append((place, file))
        case let attempt: try keep(attempt, place, in: opened, &worker)
        }
    }

    private func keep(
        _ attempt: FileReader.Attempt, _ place: Int, in opened: OpenedDirectory, _ worker: inout Worker
    ) throws(FileReader.Fault) {
        guard case .hashed(let identity, let digest) = attempt else {
            let text = unsafe opened.folder.text(of: opened.folder.entry(place))
            let (identity, digest) = try unsafe worker.reader.hash(text, in: opened.handle.raw)
            return worker.keep(identity, digest, at: place, in: opened.folder)
        }
        worker.keep(identity, digest, at: place, in: opened.folder)
    }

    private func isWanted(_ entry: WalkedEntry, in folder: WalkedDirectory) -> Bool {
        switch reading {
        case .all: true
        case .nothing: false
        case .some(let paths): paths.contains(folder.path(of: entry))
        }
    }

    private func path(_ path: PathBytes) -> String { path.isEmpty ? root.path : root.path + "/" + GoPath.text(path) }
}
