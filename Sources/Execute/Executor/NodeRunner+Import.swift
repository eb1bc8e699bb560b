// Mounts the source image of a Stapel import and computes its checksums.
import BlobStore
package import Digests
import Linux
import Sandbox
package import Stages
import SystemPackage
import Tasks

/// `InvalidImport` says that an import is wrong for its source image. Every host would get the same error.
package struct InvalidImport: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

extension NodeRunner {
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
    init(_ selection: ImportSelection, in root: RootDirectory) throws {
        try self.init(in: root, add: selection.add, includes: selection.includes, excludes: selection.excludes) {
            try Task.checkCancellation()
        }
    }
}
