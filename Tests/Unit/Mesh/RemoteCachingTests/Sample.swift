// Entries of a remote cache and their parts, each made from a name.
import Digests
import Foundation
import Images
import Stages

@testable import RemoteCaching

enum Sample {
    static func digest(_ name: String) -> BlobDigest { BlobDigest(of: Array(name.utf8)) }

    static func key(_ name: String) -> StageDigest { StageDigest(of: [name]) }

    static func blob(_ name: String) -> RemoteCacheBlob {
        RemoteCacheBlob(digest(name), digest: digest(name + ".gz"), size: 10)
    }

    static func step(_ name: String) -> StepRecord {
        StepRecord(layer: LayerID(diffID: digest(name), byteCount: 1_024), on: .chain(nil))
    }

    /// A step whose layer has the name `result`.
    static func entry(_ name: String = "a", result: String? = nil, refreshedAt: Int64 = 0) -> RemoteCacheEntry {
        var record = step(result ?? name)
        record.refreshedAt = refreshedAt
        return RemoteCacheEntry(keys: [key(name)], content: .step(record), blobs: [blob(result ?? name)])
    }

    static var summary: MountSummary {
        MountSummary(directory: digest("directory"), restoreTime: 1, coldRun: 2, warmRun: 3, measuredAt: 4, epoch: 5)
    }

    static var mount: RemoteCacheEntry {
        RemoteCacheEntry(keys: [key("mount")], content: .mount(summary), blobs: [blob("index"), blob("pack")])
    }

    static func input(_ name: String) throws -> [UInt8] {
        let file = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Inputs/" + name)
        return [UInt8](try Data(contentsOf: file))
    }

    static func manifest(_ bytes: [UInt8]) throws -> Manifest {
        guard case .image(let manifest) = try ManifestDocument(bytes, contentType: nil) else {
            throw RemoteCacheError("it is an index")
        }
        return manifest
    }
}
