// Entries of a remote cache and their parts, each made from a name.
import Digests
import Images
import Stages

@testable import RemoteCaching

enum Sample {
    static func digest(_ name: String) -> BlobDigest { BlobDigest(of: Array(name.utf8)) }

    static func key(_ name: String) -> StageDigest { StageDigest(of: [name]) }

    static func blob(_ name: String) -> CacheBlob { CacheBlob(digest(name), digest: digest(name + ".gz"), size: 10) }

    static func step(_ name: String) -> StepRecord {
        StepRecord(layer: LayerName(diffID: digest(name), byteCount: 1_024), on: .chain(nil))
    }

    static func entry(of step: StepRecord = Sample.step("a")) -> CacheEntry {
        let result = CachedResult(keys: [key("a")], record: step)
        return CacheEntry(buildClass: "", results: [result], blobs: step.layer == nil ? [] : [blob("a")])
    }

    static var summary: MountSummary {
        MountSummary(
            keys: [key("mount")], directory: digest("directory"), restoreTime: 1, coldRun: 2, warmRun: 3, measuredAt: 4,
            epoch: 5)
    }

    static var mount: CacheEntry { CacheEntry(buildClass: "ci", mount: summary, blobs: [blob("index"), blob("pack")]) }

    static func manifest(_ bytes: [UInt8]) throws -> Manifest {
        guard case .image(let manifest) = try ManifestDocument(bytes, contentType: nil) else {
            throw CacheError("it is an index")
        }
        return manifest
    }

    static func manifest(of entry: CacheEntry) throws -> Manifest { try manifest(entry.documents().manifest.bytes) }
}
