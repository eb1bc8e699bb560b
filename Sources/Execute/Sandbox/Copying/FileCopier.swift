// COPY and ADD without a container: files go straight from a context or another root into a root.
import Glibc
import GoCompat
import Linux
import SystemPackage

/// Copies by BuildKit's rules (Dockerfile reference, COPY and ADD). Every path of the request is resolved inside its
/// root, whatever links it holds. Blocks; `checkpoint` is called between files and pieces of big ones.
package struct FileCopier {
    /// Directories below each other in one copied tree; each holds two descriptors while it is copied.
    static let depthMax = 200

    private let request: CopyRequest
    private var writer: CopyWriter

    /// Copies all of `request` into `root`. What was copied before an error stays: the caller drops the layer.
    @discardableResult
    package static func copy(
        _ request: CopyRequest, into root: RootDirectory, checkpoint: @escaping () throws -> Void = {}
    ) throws -> CopySummary {
        var copier = try FileCopier(request, into: root, over: nil, checkpoint: checkpoint)
        try copier.copyAll()
        return copier.writer.summary
    }

    /// Writes into the empty directory `upper` what the same copy into an overlay of it on `lower` (top first) would.
    /// `upper` is empty again where that takes the overlay; also after an error, which the overlay then reports.
    /// When the copy is done, `outline`, which has what earlier copies learned of the layers, has `upper` on top.
    ///
    /// - Parameter lower: nil asks only `outline`, and the copy then also stops where that has no answer.
    package static func copyWithoutOverlay(
        _ request: CopyRequest, into upper: RootDirectory, over lower: [String]?, outline: inout LowerOutline?,
        checkpoint: @escaping () throws -> Void = {}
    ) throws -> DirectCopy {
        let layers = try LowerLayers(lower)
        layers.outline = outline.take()
        defer { outline = layers.outline.take() }
        var copier: FileCopier?
        do {
            copier = try FileCopier(request, into: upper, over: layers, checkpoint: checkpoint)
            try copier?.copyAll()
            if (try? layers.outline?.add(upper.handle)) != true { layers.outline = nil }
            return .done
        } catch {
            try checkpoint()
            for name in try Kernel.names(in: upper.handle) { try Kernel.removeTree(name, at: upper.handle) }
            return .needsOverlay(isSourceIntact: copier?.writer.hasMoved != true)
        }
    }

    private mutating func copyAll() throws {
        for source in request.sources {
            writer.origin = source.origin
            for (number, pattern) in source.patterns.enumerated() {
                try writer.checkpoint()
                if request.keepsParents {
                    try copyWithParents(pattern, from: source.root)
                } else if source.hasWildcards {
                    let isLast = number == source.patterns.count - 1
                    try copy(pattern, from: source.root, mayMove: isLast && source.isDisposable && writer.lower != nil)
                } else {
                    try copy(try FileName("/" + pattern), from: source.root)
                }
            }
        }
        for file in request.inlineFiles { try write(file) }
    }

    private init(
        _ request: CopyRequest, into root: RootDirectory, over lower: LowerLayers?,
        checkpoint: @escaping () throws -> Void
    ) throws {
        guard request.destination.hasPrefix("/") else {
            throw SandboxError.request("the destination \"\(request.destination)\" is not absolute")
        }
        self.request = request
        writer = CopyWriter(
            root: root, owner: try request.owner.map { try (lower?.accounts() ?? Accounts(of: root)).owner($0) },
            mode: try request.mode.map { try FileModeChange($0) }, checkpoint: checkpoint)
        writer.lower = lower
    }

    /// Only for a caller that changes the deepest directory found: without an overlay, it is copied up here.
    private func locateDestination(forFile: Bool = false) throws -> RootDirectory.Location {
        let destination = try FileName(request.destination)
        try writer.lower?.copyUp(destination, into: writer.root, replacesFile: forFile && !namesDirectory)
        return try writer.root.locate(destination)
    }

    private var namesDirectory: Bool { request.destination.hasSuffix("/") || request.destination.hasSuffix("/.") }

    /// Only the last match is moved: a later source may name the same files, or be a link to them.
    private mutating func copy(_ pattern: String, from root: RootDirectory, mayMove: Bool) throws {
        let matches = try SourceGlob.expand(pattern, in: root)
        if matches.isEmpty, !request.allowsEmptyWildcard {
            throw SandboxError.missing("no source files matched \"\(pattern)\"")
        }
        defer { writer.movesFiles = false }
        for match in matches {
            writer.movesFiles = mayMove && match == matches.last
            writer.links = [:]
            try copy(match, from: root)
        }
    }

    /// One source. A link that is named as a source is followed, inside its root; what it leads to goes under the
    /// link's name.
    private mutating func copy(_ path: FileName, from root: RootDirectory) throws {
        try writer.checkpoint()
        let source = try root.locate(path)
        guard source.exists else {
            throw SandboxError.missing("\"\(path.text)\" not found: no such file or directory in the source")
        }
        guard let leaf = source.leaf else { return try copyDirectory(source) }
        guard let status = try Kernel.status(leaf, at: source.deepest) else {
            throw SandboxError.missing("\"\(path.text)\" not found: it vanished while it was copied")
        }
        let name = path.components.last { $0 != ".." } ?? leaf
        if status.kind == .regular, try unpack(leaf, in: source.deepest, modified: status.modified) { return }
        let place = try place(for: name, modified: status.modified)
        let folder = try DirectoryTime(of: place.parent)
        try writer.copy(leaf, in: source.deepest, status: status, to: place.name, in: place.parent, at: place.path)
        try folder.settle(with: status.modified)
    }

    /// Where a single file goes: into the destination when that is a directory, else under its name.
    private mutating func place(
        for name: FileName, modified: FileTime
    ) throws -> (parent: Handle, name: FileName, path: FileName) {
        var location = try locateDestination(forFile: true)
        let final: FileName
        if namesDirectory || location.isDirectory {
            try writer.makeMissing(&location, modified: modified)
            final = name
        } else if let leaf = location.leaf, location.missing.isEmpty {
            final = leaf
        } else {
            try writer.makeMissing(&location, modified: modified, butLast: true)
            final = location.missing.removeLast()
        }
        location.leaf = nil
        return (location.deepest, final, location.path)
    }

    /// A directory's content goes into the destination, which keeps its own owner and mode.
    private mutating func copyDirectory(_ source: RootDirectory.Location) throws {
        let excludes = request.excludes
        let modified = try self.modified(source)
        let target = try destinationDirectory(modified: modified)
        try copyTree(from: source.deepest, to: target) { path in
            guard excludes.matches(path) else { return .take }
            return excludes.hasExceptions ? .look : .skip
        }
        try finish(target, modified: modified)
    }

    /// No layer holds the time of an image's root, which is another on each host: what is in it says how new it is.
    private func modified(_ source: RootDirectory.Location) throws -> FileTime {
        guard case .image = writer.origin, source.names.isEmpty else {
            return try Kernel.status(of: source.deepest).modified
        }
        var newest = FileTime.fixed
        for name in try Kernel.names(in: source.deepest) {
            if let status = try Kernel.status(name, at: source.deepest) { newest = max(newest, status.modified) }
        }
        return newest
    }

    private mutating func destinationDirectory(modified: FileTime) throws -> CopyTarget {
        var location = try locateDestination()
        if location.leaf != nil {
            throw SandboxError.request("cannot copy a directory onto \(location.text), which is not a directory")
        }
        try writer.makeMissing(&location, modified: modified)
        return CopyTarget(location.deepest, path: location.path)
    }

    private func finish(_ target: CopyTarget, modified: FileTime) throws {
        guard let opened = target.opened else { return }
        try Kernel.setTimes("", at: opened, accessed: modified, modified: modified)
    }

    /// `--parents`: the path below the pivot `/./`, or below the root, is made in the destination as it is. What is before
    /// the pivot and no directory is a source like any other.
    private mutating func copyWithParents(_ pattern: String, from root: RootDirectory) throws {
        let wanted = try SandboxError.checking { () throws(GlobError) in try ParentsPattern(pattern) }
        let isPlain = !GoGlob.hasWildcard(pattern)
        for match in try SourceGlob.expand(wanted.head, in: root) {
            writer.links = [:]
            let source = try root.locate(match)
            if isPlain, try !root.locate(try FileName(match.text + "/" + wanted.rest), followLast: false).exists {
                throw SandboxError.missing("\"\(pattern)\" not found: no such file or directory in the source")
            }
            guard source.isDirectory else {
                try copy(match, from: root)
                continue
            }
            let excludes = request.excludes
            let modified = try self.modified(source)
            let target = try destinationDirectory(modified: modified)
            try copyTree(from: source.deepest, to: target) { path in
                if excludes.matches(path) { return excludes.hasExceptions ? .look : .skip }
                return wanted.matches(path) ? .take : wanted.mayMatch(below: path) ? .look : .skip
            }
            try finish(target, modified: modified)
        }
    }

    private mutating func write(_ file: CopyRequest.InlineFile) throws {
        guard let name = try FileName(file.name).components.last, name != ".." else {
            throw SandboxError.request("\"\(file.name)\" is not a valid file name")
        }
        // The file bears the time of its writing, and so do its folders.
        let place = try place(for: name, modified: FileTime(seconds: FileTime.present.seconds))
        try writer.write(file.content, to: place.name, in: place.parent, at: place.path)
    }

    /// True when `name` was an archive and lies unpacked in the destination.
    private mutating func unpack(_ name: FileName, in directory: Handle, modified: FileTime) throws -> Bool {
        guard let unpacking = request.unpacking else { return false }
        let archive = try Kernel.open(name, at: directory, flags: O_RDONLY | O_NOFOLLOW | O_NONBLOCK)
        defer { withExtendedLifetime(archive) {} }
        guard try unpacking.isArchive(archive.descriptor) else { return false }
        if writer.lower != nil { throw NeedsOverlay() }
        var location = try locateDestination()
        guard location.leaf == nil else {
            throw SandboxError.request("cannot unpack \(name.text) onto \(location.text), which is not a directory")
        }
        try writer.makeMissing(&location, modified: modified, forArchive: true)
        let folder = try DirectoryTime(of: location.deepest)
        try unpacking.unpack(archive.descriptor, writer.root.handle.descriptor, location.path.content, writer.owner)
        try folder.settle(with: modified)
        return true
    }
}

extension FileCopier {
    enum Choice {
        case take
        /// Not wanted itself, but perhaps something in it.
        case look
        case skip
    }

    /// Copies what lies in `source`. `choose` gets a path relative to the first call's source.
    private mutating func copyTree(
        from source: Handle, to target: CopyTarget, names: [[UInt8]] = [], _ choose: ([UInt8]) -> Choice
    ) throws {
        guard names.count < Self.depthMax else {
            throw SandboxError.request(
                "\(target.path.text): directories are nested more than \(Self.depthMax) levels deep")
        }
        for name in try Kernel.names(in: source) {
            try writer.checkpoint()
            guard let status = try Kernel.status(name, at: source) else { continue }
            let parts = names + [name.content]
            let choice = choose(Array(parts.joined(separator: [GoPath.slash])))
            if status.kind == .directory, choice != .skip {
                if request.excludes.isEmpty, try writer.moveDirectory(name, in: source, status: status, to: target) {
                    continue
                }
                let directory = try Kernel.openDirectory(name, at: source)
                let origin = CopyTarget.Origin(directory: directory, status: status, isSelected: choice == .take)
                let below = CopyTarget(name, in: target, from: origin)
                if choice == .take { _ = try below.open(&writer) }
                try copyTree(from: directory, to: below, names: parts, choose)
                try below.finish(writer)
            } else if status.kind != .directory, choice == .take {
                let parent = try target.open(&writer)
                try writer.copy(name, in: source, status: status, to: name, in: parent, at: target.path)
            }
        }
    }
}
