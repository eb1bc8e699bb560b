// Walks the files of a copy for a transfer.
import BlobStore
import Layers
import Linux
import Mirroring
import Sandbox
import Stages

/// `CopyScanner` lists a copy and estimates how long it takes to move. The estimate is cached, so walks take a small
/// share of the time.
struct CopyScanner {
    /// The expected speed of a move, as measured by `benchmarks/peers/cache_mounts.py move`.
    private static let bytesPerMillisecond: Int64 = 100_000
    private static let filesPerMillisecond: Int64 = 10
    /// A copy is measured again after so many times the duration of the last walk.
    private static let pausesPerWalk: Int64 = 50

    private let copies: CopyStore

    init(_ copies: CopyStore) { self.copies = copies }

    /// Returns the expected time to move the copy, in milliseconds.
    func moveTime(of entry: CacheMountCopies.Entry, in key: CacheMountKey) throws -> Int64 {
        let start = FileTime.present.unixMilliseconds
        guard entry.measureAt <= start else { return entry.copy.moveTime }
        let usage = copies.store.cacheFolder.usage(of: CopyStore.name(entry.place))
        let time = usage.bytes / Self.bytesPerMillisecond + usage.files / Self.filesPerMillisecond
        try copies.update(key, directory: nil) { record in
            record[entry.place]?.copy.moveTime = time
            record[entry.place]?.measureAt = start + (FileTime.present.unixMilliseconds - start) * Self.pausesPerWalk
        }
        return time
    }

    /// - Parameter lease: an exclusive one.
    func scan(_ place: CopyStore.Place, _ lease: CacheMounts.Lease) throws -> (
        listing: TreeListing, index: ContentIndex
    ) {
        let (listing, index) = try TreeScan.run(
            Directory(duplicating: lease.descriptor), known: ContentIndex(at: copies.index(place)))
        // Without it the next scan reads all files again.
        try? index.write(to: copies.index(place))
        return (listing, index)
    }
}
