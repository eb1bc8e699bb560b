// Rewrites the records of releases up to 0.4.0 in the formats of version 1.
import Digests
import Images
import Layers
import Linux
import SystemPackage
import Wire

/// The records are edited as bytes, because the types that read them move on to later versions. A damaged record is
/// left alone, and counts as absent as before.
struct UnversionedRecords {
    /// Each image takes a record of image times for each of its layers, and those are limited.
    private static let imagesMax = 256

    let store: Store

    private func entries(_ directory: String) -> [FilePath] { Disk.entries(of: store.root.appending(directory)) }

    func migrate() throws {
        // Up to 0.3.0, a step's record had no line of details.
        for path in entries("steps") {
            try rewrite(path, "step", 1) { $0.starts(with: "details".utf8) ? $0 : "details\n".utf8 + $0 }
        }
        // The size of a zstd blob had a minus sign, which hid the blob from the first release.
        for path in entries("layers") {
            try rewrite(path.appending("layer"), "layer", 2) { bytes in
                guard let blobs = bytes.firstRange(of: "\nblob ".utf8)?.lowerBound else { return bytes }
                return bytes[..<blobs] + Array(bytes[blobs...]).replacing(" -".utf8, with: " ".utf8)
            }
        }
        try keepImageTimes()
        // The first release kept two labels in a stage's tag. Without them, all labels are read from the stage's config.
        for path in entries("repos").flatMap(tags) {
            try rewrite(path, "tag", 2) { bytes in
                guard bytes.starts(with: "manifest ".utf8) else { return bytes }
                let lines = bytes.split(separator: 10).filter {
                    !$0.starts(with: "commit ".utf8) && !$0.starts(with: "content ".utf8)
                }
                return Array(lines.joined(separator: [10]))
            }
        }
        for path in entries("downloads") { try migrateDownload(path) }
        for path in entries("caches") where path.extension == "copies" {
            try rewrite(path, "cache-copies", 1) { $0 + ((try? Self.missingLogs(of: $0)) ?? []) }
        }
        try TreeRemoval.remove(store.root.appending("copy-bases"))
    }

    private func read(_ path: FilePath, _ kind: String, _ version: Int) -> (SealedRecord, [UInt8]?) {
        let record = SealedRecord(kind: kind, version: version, bytesMax: 64 << 20) { _ in }
        return (record, record.read(path))
    }

    /// The file keeps its time, which is the last use of its item.
    private func rewrite(_ path: FilePath, _ kind: String, _ version: Int, _ change: ([UInt8]) -> [UInt8]) throws {
        guard case (let record, let old?) = read(path, kind, version), case let new = change(old), new != old,
            let used = StoredTree.status(path)?.modified
        else { return }
        let draft = store.work.temporaryPath("record")
        try Disk.write(record.sealed(new), to: draft)
        try Kernel.setTimes(FileName(draft.string), at: Kernel.workingDirectory, accessed: nil, modified: used)
        try Disk.rename(draft, to: path)
    }

    private func tags(of repo: FilePath) -> [FilePath] {
        Disk.entries(of: repo.appending("tags")).flatMap(Disk.entries)
    }

    /// 0.2.0 kept the images of Docker builds as stages `DIGEST-MILLISECONDS` of a local repo. Their times and manifests
    /// go where `ImageAssembler` looks, so that they keep their digests. Its key has only the layers above the base,
    /// and a tag does not say where those begin.
    private func keepImageTimes() throws {
        let repo = store.root.appending("repos/docker_build")
        let all = Set(tags(of: repo).map(\.string))
        let usable = all.filter { !all.contains($0 + "-rejected") }.map { (Disk.modified(FilePath($0)) ?? 0, $0) }
        for path in usable.sorted(by: >).prefix(Self.imagesMax).map(\.1).sorted().map({ FilePath($0) }) {
            let name = path.lastComponent?.string.split(separator: "-") ?? []
            let lines = String(decoding: read(path, "tag", 2).1 ?? [], as: UTF8.self).split(separator: "\n")
            guard name.count == 2, let manifest = lines.first?.split(separator: " "), manifest.first == "manifest"
            else { continue }
            let layers = lines.filter { $0.hasPrefix("layer ") }.map { $0.dropFirst("layer ".count) }
            for baseCount in 0...layers.count {
                let key = BlobDigest(of: Array(([name[0]] + layers[baseCount...]).joined(separator: " ").utf8))
                try store.records(.imageTimes).update(key) { $0 ?? "\(name[1]) \(manifest.last ?? "")" }
            }
        }
        if !usable.isEmpty { try store.index.sync() }
        try TreeRemoval.remove(repo)
    }

    /// The fields were a stamp, the digest, name, time, ETag and validator, and since 0.4.0 `decoded` for a gzip file.
    /// 0.3.0 trusted dates in place of ETags and did not undo a Content-Encoding, so such files are downloaded again.
    private func migrateDownload(_ directory: FilePath) throws {
        let path = directory.appending("record")
        let fields = (read(path, "download", 1).1 ?? []).split(separator: 0, omittingEmptySubsequences: false)
        guard fields.count >= 6, let digest = BlobDigest(String(decoding: fields[1], as: UTF8.self)) else { return }
        let head = try? Kernel.readChunk(
            Handle.open(path: directory.appending(digest.hex).string), count: LayerCompression.headBytes)
        guard !fields[4].isEmpty, fields.count > 6 || LayerCompression(head: head ?? []) != .gzip else {
            return try TreeRemoval.remove(directory)
        }
        try rewrite(path, "download", 1) { _ in Array(fields[1...5].joined(separator: [0])) }
    }

    /// In 0.3.0 the record of a cache mount ended after its entries. This skips those as `CacheMountRecord` reads
    /// them, and returns an empty log for each: two zeros for each of its writes, and eight more.
    private static func missingLogs(of record: [UInt8]) throws -> [UInt8] {
        var reader = ByteReader(record.drop { $0 != 10 }.dropFirst(), varints: .canonical)
        func skip(bytes: UInt64 = 0, numbers: Int = 0) throws {
            _ = try reader.range(count: bytes)
            for _ in 0..<numbers { _ = try reader.varint() }
        }
        @discardableResult func skipList(bytes: UInt64 = 0, numbers: Int = 0) throws -> Int {
            try (0..<reader.varint()).map { _ in try skip(bytes: bytes, numbers: numbers) }.count
        }
        var logs: [UInt8] = []
        try skip(bytes: 32)
        try skipList(bytes: 1)
        try skip(numbers: 1)
        for _ in try 0..<reader.varint() {
            try skip(bytes: 64, numbers: 1)
            let writeCount = try skipList(bytes: 32) + skipList(bytes: 32)
            try skip(numbers: 4)
            try skipList(numbers: 1)
            try skipList(bytes: 32, numbers: 1)
            try skipList(bytes: 64)
            try skip(bytes: 1)
            logs.append(lengthPrefixed: [UInt8](repeating: 0, count: 2 * writeCount + 8))
        }
        return reader.isAtEnd ? logs : []
    }
}
