// Creates a copy of a cache mount on this host that equals another node's.
import BlobStore
package import Digests
import Layers
import Linux
package import Mirroring
import Sandbox
import Stages
import SystemPackage

/// `CacheMountReceiver` updates a local copy in place only if that loses nothing. Otherwise it creates a further copy, and
/// takes the files that a local copy has at the same path from there, so they are not sent.
package final class CacheMountReceiver {
    /// `Origin` says where the files come from, and for whom the new copy is.
    enum Origin {
        case elsewhere
        /// A copy of this host, for a step of this host.
        case duplicate
        /// A copy of this host, for other nodes to fetch.
        case spare
    }

    /// `Target` is the idle local copy that is updated in place, with its exclusive lease.
    private struct Target {
        let entry: CacheMountCopies.Entry
        let lease: CacheMounts.Lease
        let use: CopyUse
        let listing: TreeListing
        let index: ContentIndex
    }

    /// The most local copies that are searched for files.
    private static let sourcesMax = 2

    private let wanted: CacheMountRequest
    private let source: CopyHeader
    private let files: BlobDigest
    private let copies: CopyStore
    private let mounts: CacheMounts
    private let isSpare: Bool
    private let target: Target?
    private let staging: Staging
    package let update: TreeUpdate

    /// - Parameter header: `FrozenCopy.header`.
    /// - Parameter audience: for a copy from a remote cache, where it may go from here.
    package convenience init(
        _ request: CacheMountRequest, header: [UInt8], listing: [UInt8], into caches: HostCacheMounts,
        audience: BlobDigest? = nil
    ) throws {
        var header = try CopyHeader(encoded: header)
        header.entry.copy.noteAudience(audience, isNew: true, isWritten: false)
        guard header.entry.copy.covers(request.need.writes), header.entry.copy.generation >= request.need.generation
        else {
            throw CacheMountUnavailable("it offered another copy")
        }
        try self.init(
            request, header: header, listing: TreeListing(encoded: listing), caches.copies, origin: .elsewhere)
    }

    init(_ request: CacheMountRequest, header: CopyHeader, listing: TreeListing, _ copies: CopyStore, origin: Origin)
        throws
    {
        var header = header
        if origin == .spare || header.entry.log.isReserved(against: request.need) { header.entry.log.reservation = nil }
        let entry = header.entry
        let mounts = try copies.mounts()
        try CopyCheckpoints(copies, request.key).catchUp(directory: request.directory, in: mounts)
        let own = try copies.update(request.key, directory: request.directory) { $0.entries }
            .filter { $0.place.directory == request.directory }.sorted { $0.usedAt > $1.usedAt }
        let target = try Self.target(among: own, for: entry, request.key, copies, mounts)
        let staging = try Staging(in: copies.store)
        let update = TreeUpdate(to: listing, from: target?.listing, staging: try Directory(staging.path))
        let sources =
            origin != .elsewhere
            ? [entry] : own.sorted { $0.sharesHistory(with: entry) && !$1.sharesHistory(with: entry) }
        if let target { try update.reuseFiles(ofTarget: Directory(duplicating: target.lease.descriptor)) }
        for other in sources.prefix(Self.sourcesMax) where other.place != target?.entry.place && update.wantedBytes > 0
        {
            if let root = try? Directory(copies.path(other.place)) { try update.reuseFiles(of: root) }
        }
        wanted = request
        source = header
        files = listing.digest
        self.isSpare = origin == .spare
        self.copies = copies
        self.mounts = mounts
        self.target = target
        self.staging = staging
        self.update = update
    }

    /// Finds an idle copy that `source` descends from, or one that is unchanged since it equalled such a copy.
    private static func target(
        among own: [CacheMountCopies.Entry], for source: CacheMountCopies.Entry, _ key: CacheMountKey,
        _ copies: CopyStore,
        _ mounts: CacheMounts
    ) throws -> Target? {
        for place in own.filter({ $0.sharesHistory(with: source) && $0.log.reservation == nil }).map(\.place) {
            let taken = try copies.update(key, directory: nil) { record in
                try copies.lease(place, exclusive: true, of: &record, in: mounts).flatMap { lease in
                    record[place].map { ($0, lease) }
                }
            }
            guard let (entry, lease) = taken, let (listing, index) = try? CopyScanner(copies).scan(place, lease) else {
                continue
            }
            let isUnchanged = entry.origin.map { source.copy.writes.contains($0.head) && $0.files == listing.digest }
            if source.copy.writes.contains(entry.head) || isUnchanged == true {
                let use = try CopyUse(of: place, lease, key: key, writes: true, in: copies, mounts)
                return Target(entry: entry, lease: lease, use: use, listing: listing, index: index)
            }
        }
        return nil
    }

    /// Throws unless the store has disk space for the files that must be sent.
    package func requireSpace() async throws {
        let store = copies.store
        let bytes = wantedBytes
        if (0...store.diskBytes).contains(bytes) {
            await store.evictor?.makeSpace(for: bytes)
            if bytes < store.freeBytes - (store.evictor?.reserve ?? 0) { return }
        }
        throw CacheMountUnavailable("this node has no room for its \(bytes) bytes")
    }

    /// Names the files whose contents must be sent.
    package var request: [UInt8] { update.request }

    package var wantedBytes: Int64 { update.wantedBytes }

    package func take(_ piece: ArraySlice<UInt8>) throws { try update.take(piece) }

    package func commit() throws {
        guard update.isComplete else { throw CacheMountUnavailable("the transfer ended early") }
        let (place, lease) = try copies.update(wanted.key, directory: wanted.directory) { record in
            let (place, lease) =
                try target.map { ($0.entry.place, $0.lease) }
                ?? copies.create(in: wanted.directory, CacheMounts.Request(id: ""), exclusive: true, in: mounts)
            if target == nil { record[place] = CopyStore.damaged(place) }
            record[place]?.isUpdating = true
            return (place, lease)
        }
        let use = try target?.use ?? CopyUse(of: place, lease, key: wanted.key, writes: true, in: copies, mounts)
        var index = target?.index ?? ContentIndex()
        try update.apply(to: Directory(duplicating: lease.descriptor), index: &index)
        try? index.write(to: copies.index(place))
        try source.writeNotes(of: place, at: Directory(duplicating: lease.descriptor), in: copies.store.cacheFolder)
        try copies.update(wanted.key, directory: nil) { record in
            let usedAt = isSpare ? 0 : FileTime.present.unixMilliseconds
            record.noteArrival(
                of: source.entry, at: place, files: files, replaced: target == nil ? nil : record[place], usedAt: usedAt
            )
        }
        copies.store.pins.noteUse([ItemName(.cache, CopyStore.name(place))])
        if !isSpare { copies.removeSurplus(of: wanted.key, in: mounts) }
        use.end()
    }
}

/// `Staging` is a directory in the work area that is removed when the object is released.
private final class Staging {
    let path: FilePath

    init(in store: Store) throws {
        path = store.work.temporaryPath("cache")
        try Kernel.ensureDirectory(path.string)
    }

    deinit { try? Kernel.removeTree(try FileName(path.string)) }
}

extension CacheMountCopies.Entry {
    fileprivate func sharesHistory(with other: CacheMountCopies.Entry) -> Bool {
        other.copy.writes.contains(head) || origin.map { other.copy.writes.contains($0.head) } == true
    }
}
