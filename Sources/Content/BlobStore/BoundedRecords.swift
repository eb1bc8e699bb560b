// Stores small records by digest in a directory that limits its own size.
package import Digests
import Layers
import Linux
import SystemPackage

/// The directory holds records that no cleanup ties to a layer. Each of its 256 subdirectories keeps the most recently
/// used records. Nothing is synced, and a damaged record counts as absent.
package struct BoundedRecords: Sendable {
    static let recordsPerDirectoryMax = 64
    private static let bytesMax = 4_096

    private let root: FilePath
    private let work: WorkArea
    private let record: SealedRecord

    init(path: FilePath, kind: String, work: WorkArea, log: @escaping @Sendable (String) -> Void) {
        root = path
        self.work = work
        record = SealedRecord(kind: kind, version: 1, bytesMax: Self.bytesMax, useInterval: UseInterval.tag, log: log)
    }

    package func text(for key: BlobDigest) -> String? {
        record.read(path(of: key)).map { String(decoding: $0, as: UTF8.self) }
    }

    /// Replaces a record by what `change` makes of it, and returns that. Processes take turns.
    @discardableResult
    package func update(_ key: BlobDigest, _ change: (String?) throws -> String) throws -> String {
        let directory = path(of: key).removingLastComponent()
        for path in [root, directory] { try Disk.makeDirectory(path) }
        let lock = try FileLock.wait(directory.appending(".lock")) { try Task.checkCancellation() }
        defer { withExtendedLifetime(lock) {} }
        let old = text(for: key)
        let new = try change(old)
        guard new != old else { return new }
        if old == nil { try makeRoom(in: directory) }
        try Disk.replace(path(of: key), with: record.sealed(Array(new.utf8)), draft: work.temporaryPath("record"))
        return new
    }

    private func makeRoom(in directory: FilePath) throws {
        let keys = try Directory(directory).names().compactMap { BlobDigest(hex: String(decoding: $0, as: UTF8.self)) }
        guard keys.count >= Self.recordsPerDirectoryMax else { return }
        let files = keys.map(path).map { (path: $0, lastUse: Disk.modified($0) ?? 0) }.sorted {
            $0.lastUse > $1.lastUse
        }
        for file in files.dropFirst(Self.recordsPerDirectoryMax - 1) { try Disk.remove(file.path) }
    }

    private func path(of key: BlobDigest) -> FilePath { root.appending("\(key.hex.prefix(2))/\(key.hex)") }
}
