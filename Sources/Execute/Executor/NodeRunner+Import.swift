// The imports of a Stapel stage: their copy and their checksums.
import BlobStore
package import Digests
import Fetching
import Linux
import Reports
import Sandbox
package import Stages
import SystemPackage
import Tasks

/// An import that is wrong for its source image: no other host would get another result.
package struct InvalidImport: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

extension NodeRunner {
    /// Source images that are fetched at once.
    private static let importFetchesMax = 4

    /// - Parameter merged: the stage's root, with the owners that files have on disk.
    func importFiles(
        _ imports: [ImportedFiles], _ order: ExecRequest, _ merged: String, _ place: StagePlace,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws {
        // Neighbours with one source share its mount; the order of the imports stays.
        var runs: [[ImportedFiles]] = []
        for item in imports {
            if runs.last?.last?.source == item.source { runs[runs.count - 1].append(item) } else { runs.append([item]) }
        }
        let layers = try await mapBounded(runs, atOnce: Self.importFetchesMax) { run in
            guard let content = order.sources[run[0].source] else {
                throw BuildingError("stage \(order.title) depends on a stage that was not built")
            }
            return try await fetcher.layers(of: content, report: report).diffIDs
        }
        let target = try RootDirectory(path: merged)
        for (run, layers) in zip(runs, layers) {
            try await withImage(layers) { root in
                for item in run {
                    try ImportTree(item.selection, in: root)
                        .copy(to: item.to, in: target, owner: item.owner, group: item.group)
                }
            }
        }
    }

    /// - Parameter layers: of the source image, lowest first; all are in the store.
    @concurrent package func checksums(
        of selection: ImportSelection, in layers: [BlobDigest]
    ) async throws -> (md5: String, exact: BlobDigest) {
        if !layers.isEmpty { try hostCheck.value { try store.requireHostForSteps() } }
        return try await withTaskExecutorPreference(threads) {
            try await withImage(layers) { root in
                do {
                    return try ImportTree(selection, in: root).checksums()
                } catch let error as SandboxError { throw InvalidImport("\(error)") }
            }
        }
    }

    /// Mounts the layers read-only while `body` runs. Throws `absentLayer` if one is damaged meanwhile.
    func withImage<Result>(
        _ layers: [BlobDigest], _ body: (RootDirectory) async throws -> Result
    ) async throws -> Result {
        let mounted = try MountedLayers(layers, of: store.layers)
        let point = try mountPoints.take(in: store)
        defer { mountPoints.giveBack(point) }
        guard !mounted.paths.isEmpty else { return try await body(RootDirectory(path: point.string)) }
        return try await MountedLayers.confirming([mounted]) {
            try await withOverlay(Overlay(lower: mounted.paths.map(\.string)), at: point.string) {
                try await body(RootDirectory(path: $0))
            }
        }
    }
}

extension ImportTree {
    fileprivate init(_ selection: ImportSelection, in root: RootDirectory) throws {
        try self.init(
            in: root, add: selection.add, includes: selection.includes, excludes: selection.excludes,
            hasRsyncGlobs: selection.hasRsyncGlobs
        ) {
            try Task.checkCancellation()
        }
    }
}
