// Runs COPY and ADD.
import BlobStore
import Fetching
import GoCompat
import Layers
import Sandbox
import Stages
import SystemPackage

/// `CopyStep` copies files from a context, a stage, the Dockerfile itself, a URL or a git repository into one layer. It
/// mounts an overlay only if the copy needs one.
struct CopyStep {
    let runner: NodeRunner
    let work: CopyWork
    let order: ExecRequest
    let place: StagePlace
    /// Nil for a context.
    let source: RootDirectory?

    /// Fills `place.upper`, or gives a layer that it has added to the store.
    func run(on below: LayersBelow) async throws -> LayerSummary? {
        let key = work.patterns.isEmpty ? nil : work.source.key(of: work.patterns)
        let context = try key.map { try runner.inputs.snapshot(of: order.stage, $0) }
        let mayReuse = order.mayReuseFiles && !order.work.copiesFromStage
        if mayReuse, let context, let layer = try await list(context, on: below) { return layer }
        let isSmall = context?.tree.manifest.entries.count ?? 0 < ListedLayerDraft.entriesMin
        try await write(context, on: below, usesOutline: mayReuse && isSmall)
        return nil
    }

    private func list(_ context: ContextSnapshot, on below: LayersBelow) async throws -> LayerSummary? {
        guard let copy = try ListedCopy(work, of: context, in: runner.store),
            let request = try localRequest(context, entries: copy.emptySource)
        else { return nil }
        let lower = try await below.paths()
        guard try copyWithoutOverlay(request, over: lower, below) == .done else { return nil }
        if let layer = try copy.run(request, after: place.upper, on: lower) { return layer }
        let upper = try Directory(place.upper)
        for name in try upper.names() { try upper.removeTree(name) }
        return nil
    }

    private func copyWithoutOverlay(_ request: CopyRequest, over lower: [String]?, _ below: LayersBelow) throws
        -> DirectCopy
    {
        try FileCopier.copyWithoutOverlay(
            request, into: RootDirectory(path: place.upper.string), over: lower, outline: &below.outline
        ) { try Task.checkCancellation() }
    }

    private func write(_ context: ContextSnapshot?, on below: LayersBelow, usesOutline: Bool) async throws {
        let isAllLocal = work.repositories.isEmpty && work.remoteFiles.isEmpty
        var local = try localRequest(context, entries: nil)
        func copy(over lower: [String]?) throws -> Bool {
            guard let request = local, isAllLocal else { return false }
            guard case .needsOverlay(let isSourceIntact) = try copyWithoutOverlay(request, over: lower, below) else {
                return true
            }
            if !isSourceIntact { local = try localRequest(context, entries: nil) }
            return false
        }
        if usesOutline, below.takeOutline(), try copy(over: nil) { return }
        let lower = try await below.paths()
        if usesOutline { below.startOutline() }
        if try copy(over: lower) { return }
        below.outline = nil
        try await place.withRoot(on: lower) { merged in
            let target = try RootDirectory(path: merged)
            if let local, isAllLocal {
                try FileCopier.copy(local, into: target) { try Task.checkCancellation() }
            } else {
                try await addInOrder(local: local, target)
            }
        }
    }

    /// For the files of a context, a stage or the Dockerfile itself; nil when there are none.
    ///
    /// - Parameter entries: those of the context that are copied; nil for all.
    private func localRequest(_ context: ContextSnapshot?, entries: [Int]?) throws -> CopyRequest? {
        var sources = source.map { [CopySource(root: $0, origin: .image, patterns: work.patterns)] } ?? []
        if let context {
            let directory = place.unusedPath("context")
            try context.tree.write(entries ?? Array(context.tree.manifest.entries.indices), directory)
            sources = [
                CopySource(root: try RootDirectory(path: directory.string), origin: .context, patterns: work.patterns)
            ]
            sources[0].isDisposable = true
        }
        guard !sources.isEmpty || !work.inlineFiles.isEmpty else { return nil }
        var request = try self.request(sources)
        request.inlineFiles = work.inlineFiles.map { CopyRequest.InlineFile(name: $0.name, content: $0.bytes) }
        if work.unpacksArchives { request.unpacking = Self.unpacking }
        return request
    }

    /// Applies the sources one by one, so that a later one replaces the files of an earlier one.
    private func addInOrder(local: CopyRequest?, _ target: RootDirectory) async throws {
        var patterns = work.patterns[...]
        var repositories = work.repositories[...]
        var remotes = work.remoteFiles[...]
        for kind in work.sourceOrder.isEmpty ? work.groupedOrder : work.sourceOrder {
            switch kind {
            case .pattern:
                guard var request = local else { continue }
                request.sources[0].patterns = [patterns.removeFirst()]
                request.inlineFiles = []
                try FileCopier.copy(request, into: target) { try Task.checkCancellation() }
            case .repository:
                let root = try runner.root(of: .git(repositories.removeFirst()), order, place)
                let request = try self.request([CopySource(root: root, origin: .context, patterns: ["."])])
                try FileCopier.copy(request, into: target) { try Task.checkCancellation() }
            case .remoteFile:
                let remote = remotes.removeFirst()
                let file = try await runner.inputs.file(remote, of: order.stage, into: place.unusedPath("remote"))
                try add(file, of: remote, target)
            }
        }
        guard var heredocs = local, !heredocs.inlineFiles.isEmpty else { return }
        heredocs.sources = []
        try FileCopier.copy(heredocs, into: target) { try Task.checkCancellation() }
    }

    private func request(_ sources: [CopySource]) throws -> CopyRequest {
        let slash = work.destinationIsDirectory && work.destination != "/"
        var request = CopyRequest(sources: sources, destination: work.destination + (slash ? "/" : ""))
        request.owner = work.owner
        request.mode = work.mode
        request.keepsParents = work.keepsParents
        request.excludes = try IgnorePatterns(flags: work.excludes)
        return request
    }

    private static let unpacking = CopyRequest.Unpacking(
        isArchive: { try unpacker.isArchive($0) },
        unpack: { archive, root, path, owner in
            try unpacker.extract(archive, into: root, at: path, owner: owner)
        })

    private static var unpacker: ArchiveUnpacker { ArchiveUnpacker { try Task.checkCancellation() } }

    /// Adds a downloaded file under the last component of its URL. Its mode is 0600 unless the ADD sets one.
    private func add(_ file: FetchedFile, of remote: RemoteFile, _ target: RootDirectory) throws {
        guard remote.content == nil || remote.content == file.digest else {
            throw BuildingError("the content of \(remote.url) changed during the build: build again")
        }
        var source = CopySource(
            root: try RootDirectory(path: file.folder.string), origin: .context, patterns: [file.name])
        source.hasWildcards = false
        var request = try self.request([source])
        if work.unpacksRemoteFiles { request.unpacking = Self.unpacking }
        try FileCopier.copy(request, into: target) { try Task.checkCancellation() }
    }
}
