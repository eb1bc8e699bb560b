// COPY and ADD: files from a context, a stage, the Dockerfile itself, the web or a git repository.
import BlobStore
import Fetching
import GoCompat
import Layers
import Sandbox
import Stages
import SystemPackage

struct CopyStep {
    let runner: NodeRunner
    let work: CopyWork
    let order: StageOrder
    let place: StagePlace
    /// Nil for a context.
    let source: RootDirectory?

    /// Fills `place.upper`, or gives a layer that it has added to the store.
    func run(on lower: [String]) async throws -> LayerSummary? {
        let key = work.patterns.isEmpty ? nil : work.source.key(of: work.patterns)
        let context = try key.map { try runner.inputs.snapshot(of: order.stage, $0) }
        let mayList = order.mayReuseFiles && !order.copiesFromStage
        if mayList, let context, let layer = try list(context, on: lower) { return layer }
        try await write(context, on: lower)
        return mayList ? try ListedLayerDraft.adopt(place.upper, into: runner.store.layers) : nil
    }

    private func list(_ context: ContextSnapshot, on lower: [String]) throws -> LayerSummary? {
        guard let copy = try ListedCopy(work, of: context, in: runner.store),
            let request = try localRequest(context, entries: copy.emptySource),
            try copyWithoutOverlay(request, on: lower) == .done
        else { return nil }
        if let layer = try copy.run(request, after: place.upper, on: lower) { return layer }
        let upper = try Directory(place.upper)
        for name in try upper.names() { try upper.removeTree(name) }
        return nil
    }

    private func copyWithoutOverlay(_ request: CopyRequest, on lower: [String]) throws -> DirectCopy {
        try FileCopier.copyWithoutOverlay(request, into: RootDirectory(path: place.upper.string), over: lower) {
            try Task.checkCancellation()
        }
    }

    private func write(_ context: ContextSnapshot?, on lower: [String]) async throws {
        let isAllLocal = work.repositories.isEmpty && work.remoteFiles.isEmpty
        var local = try localRequest(context, entries: nil)
        if let request = local, isAllLocal {
            guard case .needsOverlay(let isSourceIntact) = try copyWithoutOverlay(request, on: lower) else { return }
            if !isSourceIntact { local = try localRequest(context, entries: nil) }
        }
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
        var (patterns, repositories, remotes) = (work.patterns[...], work.repositories[...], work.remoteFiles[...])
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

    /// ADD of an address: the file as it is, under the address's last name; mode 0600 unless asked otherwise.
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
