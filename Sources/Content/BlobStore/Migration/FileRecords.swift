// Moves the records that stores of version 1 kept as files into the index.
import Digests
import Linux
import SQLite
import SystemPackage

/// Each batch of files is removed once the index has it on the disk. So a migration that is killed loses nothing, and it
/// frees more space than it takes. A damaged record is left out.
struct FileRecords {
    static let directoryNames = ["steps"] + BoundedRecords.Kind.allCases.map(\.rawValue)
    private static let batchCount = 256
    private static let bytesMax = 80 << 20

    let store: Store

    func migrate() throws {
        let steps = store.root.appending("steps")
        try insert(Disk.entries(of: steps), { sealed($0, kind: "step") }) { name, body, time, database in
            guard StageDigest(name)?.hex == name else { return }
            try StepRecords.insert(body, as: name, into: database)
            try ItemRows(database: database).use(
                ItemName(.step, name), turn: UseTurn.imported(time: time), time: time, isChanged: true)
        }
        for kind in BoundedRecords.Kind.allCases { try migrate(kind) }
        for name in Self.directoryNames { try TreeRemoval.remove(store.root.appending(name)) }
    }

    private func migrate(_ kind: BoundedRecords.Kind) throws {
        let header: String? =
            switch kind {
            case .imageTimes: "image-time"
            case .pushedLayers: "pushed-layer"
            case .loadedBlobs: "loaded-blob"
            case .similarTrees: "similar"
            case .verifiedBlobs: "verified-blob"
            case .durations, .meshDurations, .meshFingerprints: nil
            }
        // Records with a header were spread over subdirectories.
        let entries = Disk.entries(of: store.root.appending(kind.rawValue))
        let files = header == nil ? entries : entries.flatMap(Disk.entries)
        try insert(files, { path in header.map { sealed(path, kind: $0) } ?? plain(path, of: kind) }) {
            name, body, _, database in
            guard let key = kind == .durations ? BlobDigest(of: Array(name.utf8)) : BlobDigest(hex: name) else {
                return
            }
            try store.records(kind).put(body, as: key.hex, in: database)
        }
    }

    private func sealed(_ path: FilePath, kind: String) -> [UInt8]? {
        SealedRecord(kind: kind, version: 1, bytesMax: StepRecords.recordBytesMax) { _ in }.read(path)
    }

    /// A file of fingerprints began with the SHA-256 of its rest.
    private func plain(_ path: FilePath, of kind: BoundedRecords.Kind) -> [UInt8]? {
        guard let bytes = try? Disk.read(path, atMost: Self.bytesMax) else { return nil }
        guard kind == .meshFingerprints else { return bytes }
        let body = Array(bytes.dropFirst(HashAlgorithm.sha256.byteCount))
        return bytes.starts(with: BlobDigest(of: body).rawBytes) ? body : nil
    }

    /// Takes the files in the order of their times, which are their last uses.
    private func insert(
        _ files: [FilePath], _ read: (FilePath) -> [UInt8]?, _ add: (String, [UInt8], Int64, Database) throws -> Void
    ) throws {
        let dated = files.map { (path: $0, time: Disk.modified($0) ?? 0) }.sorted { $0.time < $1.time }
        for start in stride(from: 0, to: dated.count, by: Self.batchCount) {
            let batch = dated[start...].prefix(Self.batchCount)
            try store.index.write { database in
                for file in batch {
                    guard let name = file.path.lastComponent?.string, let body = read(file.path) else { continue }
                    try add(name, body, file.time, database)
                }
            }
            try store.index.sync()
            for file in batch { try? Disk.remove(file.path) }
        }
    }
}
