// COPY and ADD: files from a context, a stage, the Dockerfile itself, the web or a git repository.
import BlobStore
import Fetching
import GoCompat
import Layers
import Reports
import Sandbox
import Stages
import SystemPackage

extension NodeRunner {
    /// - Parameter mounted: the source, if it is mounted already.
    func copy(
        _ work: CopyWork, from mounted: RootDirectory?, _ order: StageOrder, on lower: [String], _ place: StagePlace,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws {
        var local = try await localRequest(work, mounted, order, place, report: report)
        let isAllLocal = work.repositories.isEmpty && work.remoteFiles.isEmpty
        if let request = local, isAllLocal {
            let upper = try RootDirectory(path: place.upper.string)
            let outcome = try FileCopier.copyWithoutOverlay(request, into: upper, over: lower) {
                try Task.checkCancellation()
            }
            guard case .needsOverlay(let isSourceIntact) = outcome else { return }
            if !isSourceIntact { local = try await localRequest(work, mounted, order, place, report: report) }
        }
        try await place.withRoot(on: lower) { merged in
            let target = try RootDirectory(path: merged)
            if let local, isAllLocal {
                try FileCopier.copy(local, into: target) { try Task.checkCancellation() }
            } else {
                try await addInOrder(work, local: local, order, target, place, report: report)
            }
        }
    }

    /// For the files of a context, a stage or the Dockerfile itself; nil when there are none.
    private func localRequest(
        _ work: CopyWork, _ mounted: RootDirectory?, _ order: StageOrder, _ place: StagePlace,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> CopyRequest? {
        var sources: [CopySource] = []
        if !work.patterns.isEmpty {
            let root =
                if let mounted { mounted } else {
                    try await root(of: work.source, patterns: work.patterns, order, place, report: report)
                }
            let origin: CopySource.Origin = work.source.isContext ? .context : .image
            sources.append(CopySource(root: root, origin: origin, patterns: work.patterns))
            sources[0].isDisposable = work.source.isContext
        }
        guard !sources.isEmpty || !work.inlineFiles.isEmpty else { return nil }
        var request = try self.request(work, sources)
        request.inlineFiles = work.inlineFiles.map { CopyRequest.InlineFile(name: $0.name, content: $0.bytes) }
        if work.unpacksArchives { request.unpacking = Self.unpacking }
        return request
    }

    /// Applies the sources one by one, so that a later one replaces the files of an earlier one.
    private func addInOrder(
        _ work: CopyWork, local: CopyRequest?, _ order: StageOrder, _ target: RootDirectory, _ place: StagePlace,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws {
        var (patterns, repositories, remotes) = (work.patterns[...], work.repositories[...], work.remoteFiles[...])
        for kind in work.sourceOrder.isEmpty ? work.groupedOrder : work.sourceOrder {
            switch kind {
            case .pattern:
                guard var request = local else { continue }
                request.sources[0].patterns = [patterns.removeFirst()]
                request.inlineFiles = []
                try FileCopier.copy(request, into: target) { try Task.checkCancellation() }
            case .repository:
                let root = try root(of: .git(repositories.removeFirst()), order, place)
                let request = try self.request(work, [CopySource(root: root, origin: .context, patterns: ["."])])
                try FileCopier.copy(request, into: target) { try Task.checkCancellation() }
            case .remoteFile:
                let remote = remotes.removeFirst()
                let file = try await inputs.file(remote, of: order.stage, into: place.unusedPath("remote"))
                try add(file, of: remote, work, target)
            }
        }
        guard var heredocs = local, !heredocs.inlineFiles.isEmpty else { return }
        heredocs.sources = []
        try FileCopier.copy(heredocs, into: target) { try Task.checkCancellation() }
    }

    private func request(_ work: CopyWork, _ sources: [CopySource]) throws -> CopyRequest {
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
    private func add(_ file: FetchedFile, of remote: RemoteFile, _ work: CopyWork, _ target: RootDirectory) throws {
        guard remote.content == nil || remote.content == file.digest else {
            throw BuildingError("the content of \(remote.url) changed during the build: build again")
        }
        var source = CopySource(
            root: try RootDirectory(path: file.folder.string), origin: .context, patterns: [file.name])
        source.hasWildcards = false
        var request = try self.request(work, [source])
        if work.unpacksRemoteFiles { request.unpacking = Self.unpacking }
        try FileCopier.copy(request, into: target) { try Task.checkCancellation() }
    }
}
