// Keeps a `type=local` cache in an OCI layout on this host.
package import Digests
import FoundationEssentials
package import Images
import Linux
import Publishing
package import Registry
import Synchronization
package import SystemPackage
import Tasks

/// Several processes may use the directory at once. Its index changes only under a lock, and no layer is deleted while
/// another export runs or another program's image refers to it.
package final class RemoteCacheDirectory: RemoteCacheLayout {
    /// Seconds. A younger blob that no index reaches may belong to a running export.
    private static let exportTimeMax: Int64 = 6 * 3_600

    private let directory: LayoutDirectory
    private let tag: String
    private let created = OnceValue<Void>()
    /// Each running export has a shared lock of the directory. It is taken and tested only under `withLock`.
    private let exportLock = Mutex<Flock?>(nil)
    package let readers: String

    package init(_ path: FilePath, tag: String = "latest") {
        directory = LayoutDirectory(path)
        self.tag = tag
        readers = FilePath(FileManager.default.currentDirectoryPath).pushing(path).lexicallyNormalized().string
    }

    /// Returns the user's tag, where buildx looks, or a prefixed one if another program's image has that tag.
    private func name(among roots: [Descriptor]) -> String {
        guard let root = roots.first(where: { $0.layoutName == tag }),
            let document = try? directory.document(root.digest)
        else { return tag }
        return RemoteCacheIndex(document) == nil ? "weft-cache-" + tag : tag
    }

    private func index(at root: Descriptor?) -> RemoteCacheIndex? {
        root.flatMap { RemoteCacheIndex(try? directory.document($0.digest)) }
    }

    package func root() throws -> BlobDigest? {
        guard directory.hasIndex else { return nil }
        let roots = try directory.entries()
        let name = name(among: roots)
        return roots.first { $0.layoutName == name }?.digest
    }

    package func read(_ blob: BlobDigest, _ take: ([UInt8]) throws -> Void) throws { try directory.read(blob, take) }

    /// The answer is valid only under `withLock`. It is false on a file system without locks.
    private var hasRunningExport: Bool { (try? Flock(directory: directory.path).take()) == false }

    package func beginExport() throws {
        guard exportLock.withLock({ $0 == nil }), let lock = try? Flock(directory: directory.path) else { return }
        _ = try directory.withLock { try? lock.take(.shared) }
        exportLock.withLock { $0 = $0 ?? lock }
    }

    package func write(_ blob: Descriptor, replacing: Bool, source: @escaping BlobSource) async throws {
        try create()
        try beginExport()
        guard replacing || !directory.contains(blob) else { return }
        // Not synced: a reader verifies every blob.
        let file = try AtomicFile(directory.path(of: blob.digest), mode: 0o644, durability: .none)
        var offset: Int64 = 0
        while case let piece = try await source(offset, 1 << 20), !piece.isEmpty {
            try Task.checkCancellation()
            try file.append(piece)
            offset += Int64(piece.count)
        }
        try file.commit()
    }

    package func update(known: RemoteCacheIndex, _ change: (RemoteCacheIndex, _ isOnlyExport: Bool) -> RemoteCacheIndex)
        throws
    {
        try create()
        try directory.withLock {
            exportLock.withLock { $0.take() }?.release()
            let roots = (try? directory.entries()) ?? []
            let name = name(among: roots)
            let isAlone = !hasRunningExport
            let changed = change(index(at: roots.first { $0.layoutName == name }) ?? RemoteCacheIndex(), isAlone)
            try replace(
                roots, with: roots.filter { $0.layoutName != name } + [try write(changed, as: name)], isAlone: isAlone)
        }
    }

    /// Prunes the caches of all tags as one.
    package func prune(_ limits: RemoteCacheLimits, isDryRun: Bool) throws -> PrunePlan {
        guard directory.hasIndex else { return PrunePlan([], limits) }
        return try directory.withLock {
            let roots = try directory.entries()
            let plan = RemoteCacheInventory(roots.flatMap(items)).plan(limits)
            guard !isDryRun else { return plan }
            let kept = Set(plan.kept)
            let pruned = try roots.map { root in
                guard let manifests = index(at: root)?.manifests else { return root }
                return try write(
                    RemoteCacheIndex(manifests: manifests.filter { kept.contains($0.digest) }),
                    as: root.layoutName ?? tag)
            }
            try replace(
                roots, with: pruned, isAlone: !hasRunningExport,
                orphans: directory.blobs(writtenBefore: limits.now - Self.exportTimeMax))
            return plan
        }
    }

    private func items(under root: Descriptor) -> [RemoteCacheInventory.Item] {
        (index(at: root)?.tagged ?? []).compactMap { tag, manifest in
            let records = RemoteCacheInventory.Item.records(at: tag).flatMap {
                try? directory.bytes(of: $0.digest, atMost: Int($0.size))
            }
            return RemoteCacheInventory.Item(
                at: tag, manifest, try? directory.document(manifest), records: records, root: root.layoutName ?? "")
        }
    }

    private func create() throws {
        try created.value {
            guard !directory.hasIndex || directory.hasMarker else {
                throw RemoteCacheError("it has an index.json and is not an OCI layout: specify another directory")
            }
            _ = try Kernel.ensureDirectoryAndParents(directory.path, mode: 0o755)
            try directory.create()
        }
    }

    private func write(_ index: RemoteCacheIndex, as name: String) throws -> Descriptor {
        let document = index.document
        try directory.write(document)
        return Descriptor(
            mediaType: .ociIndex, digest: document.digest, size: Int64(document.bytes.count),
            annotations: [LayoutDirectory.nameKey: name])
    }

    /// Deletes the blobs of the old roots, and `orphans`, unless the new roots reach them. A running export may rely
    /// on any layer, so then those stay, as orphans for a later prune.
    private func replace(_ old: [Descriptor], with new: [Descriptor], isAlone: Bool, orphans: [BlobDigest] = []) throws
    {
        try directory.write(index: new)
        // A foreign document that can't be read may name any blob.
        guard new.allSatisfy({ index(at: $0) != nil || reachable(from: [$0]).isComplete }) else { return }
        let unused = isAlone ? reachable(from: old).blobs.union(orphans) : Set(old.map(\.digest))
        for blob in unused.subtracting(reachable(from: new).blobs) {
            try? Kernel.remove(try FileName(directory.path(of: blob).string), at: Kernel.workingDirectory)
        }
    }

    private func reachable(from roots: [Descriptor]) -> (blobs: Set<BlobDigest>, isComplete: Bool) {
        var open = roots
        var blobs = Set<BlobDigest>()
        var isComplete = true
        while let next = open.popLast() {
            guard blobs.insert(next.digest).inserted, next.mediaType.isIndex || next.mediaType.isManifest else {
                continue
            }
            switch try? directory.document(next.digest) {
            case .index(let index): open += index.manifests
            case .image(let manifest): open += [manifest.config] + manifest.layers
            case nil: isComplete = false
            }
        }
        return (blobs, isComplete)
    }
}

extension Descriptor {
    fileprivate var layoutName: String? { annotations[LayoutDirectory.nameKey] }
}
