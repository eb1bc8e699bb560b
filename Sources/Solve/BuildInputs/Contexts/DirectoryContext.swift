// A build context in a directory, with Docker's rules: all mode bits, empty directories, and no git.
import BlobStore
import Digests
import Fetching
package import FileTrees
import Git
package import GoCompat
import Stages
package import SystemPackage
import Tasks

package struct DirectorySpec: Sendable {
    enum Files {
        case disk(FilePath)
        case listed(any DirectoryListing)
    }

    let files: Files
    package let ignore: IgnorePatterns
    /// Gets the path of a file that changed during the build, which then fails.
    package var onChange: @Sendable (String) -> Void = { _ in }

    package init(_ root: FilePath, ignore: IgnorePatterns = IgnorePatterns()) {
        files = .disk(root)
        self.ignore = ignore
    }

    package init(_ listing: any DirectoryListing, ignore: IgnorePatterns) {
        files = .listed(listing)
        self.ignore = ignore
    }
}

/// Lists only the directories that sources lead to, and hashes only the files that they take. That happens once in a build
/// for each list of sources, so a step gets the files that its key was made of, or fails.
final class DirectoryContext: ContextListing, Sendable {
    private let files: any DirectoryListing
    private let ignore: IgnoreFile
    private let selections = Memo<ContextKey, (context: ShippedContext, name: String)>()

    init(_ spec: DirectorySpec, hasher: TreeHasher) {
        ignore = IgnoreFile(spec.ignore)
        files =
            switch spec.files {
            case .disk(let root): DirectoryFiles(root, hasher: hasher, onChange: spec.onChange)
            case .listed(let listing): listing
            }
    }

    /// The `ContextDigest` of what `patterns` can read.
    func name(of patterns: [String]) throws -> String { try selected(patterns).name }

    func excludes(_ source: String) -> Bool { source != "." && !ignore.isMatched(PathBytes(source.utf8)) }

    func snapshot(_ patterns: [String]) throws -> ContextSnapshot {
        ContextSnapshot(try selected(patterns).context, from: files)
    }

    func shipped(_ patterns: [String]) throws -> (files: [ShippedFile], folders: [ContextDirectory]) {
        let context = try selected(patterns).context
        let shipped = try context.entries.map { ShippedFile(entry: $0, source: .listed(try $0.treeFile(), files)) }
        return (shipped, context.folders)
    }

    func fileIDs(_ patterns: [String]) throws -> [(path: [UInt8], id: [UInt8])] {
        func bytes(_ mode: UInt32) -> [UInt8] {
            [UInt8(truncatingIfNeeded: mode >> 8), UInt8(truncatingIfNeeded: mode)]
        }
        let context = try selected(patterns).context
        var ids = context.entries.map { (path: $0.path, id: $0.digest.rawBytes + bytes($0.permissions ?? 0)) }
        for folder in context.folders {
            if let mode = folder.permissions { ids.append((folder.path + [GoPath.slash], bytes(mode))) }
        }
        return ids
    }

    private func selected(_ patterns: [String]) throws -> (context: ShippedContext, name: String) {
        try selections.value(for: .sources(patterns)) {
            let selection = try ContextSelection(patterns, in: self)
            var entries = [ContextEntry]()
            var folders = [ContextDirectory]()
            // The mode of the context's own directory reaches no image, and differs from one user to the next.
            folders.append(ContextDirectory(path: [], modified: files.modified.clamped))
            // Directories that were only entered, and count if something in them does.
            var entered: [DirectoryFiles.Entry] = []
            let found = try files.entries(matching: AllOf([selection, ignore]), isHashed: true)
            for entry in try ContainedStores.removing(from: found) {
                while let last = entered.last, !GoPath.isStrictlyInside(entry.path, base: last.path) {
                    entered.removeLast()
                }
                if entry.kind == .directory {
                    entered.append(entry)
                    guard isListed(entry.path, by: selection) else { continue }
                } else {
                    entries.append(ContextEntry(entry))
                }
                folders += entered.map {
                    ContextDirectory(path: $0.path, modified: $0.modified.clamped, permissions: $0.permissions)
                }
                entered.removeAll(keepingCapacity: true)
            }
            let context = ShippedContext(key: .sources(patterns), entries: entries, folders: folders)
            return (context, context.name)
        }
    }

    // MARK: Listing

    func linkTarget(at path: PathBytes) throws -> PathBytes? {
        try !path.contains(0) && ignore.isMatched(path) ? files.linkTarget(at: path) : nil
    }

    func paths(below path: PathBytes, matching matcher: any PathMatcher) throws -> [PathBytes] {
        let matcher = AllOf([BasePath(path), matcher])
        return try files.entries(matching: AllOf([matcher, ignore]), isHashed: false).compactMap { entry in
            guard entry.kind == .directory else { return entry.path }
            return isListed(entry.path, by: matcher) ? Self.marker(of: entry.path) : nil
        }
    }

    /// In a `ContextListing` a directory exists only where it holds a file, so each holds one whose name no real file has.
    private static func marker(of directory: PathBytes) -> PathBytes { directory + [GoPath.slash, 0] }

    private func isListed(_ directory: PathBytes, by matcher: some PathMatcher) -> Bool {
        ignore.isMatched(directory) && matcher.isMatched(Self.marker(of: directory))
    }
}

extension ContextEntry {
    fileprivate init(_ entry: DirectoryFiles.Entry) {
        let kind: Kind = entry.kind == .link ? .link : entry.kind == .fifo ? .fifo : .file
        self.init(path: entry.path, kind: kind, digest: entry.digest.blob, modified: entry.modified.clamped)
        permissions = kind == .link ? nil : entry.permissions
    }
}

extension Int64 {
    /// As a time that nodes accept.
    fileprivate var clamped: Int64 { Swift.min(Swift.max(self, 0), ContextEntry.modifiedMax) }
}
