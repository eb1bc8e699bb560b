// Reads the remote caches that weft 0.3.0 wrote.
import Digests
package import Images
import Stages

/// Format 1 has one manifest for each step or mount, with a tag for each of its keys. It is only read, but seals still
/// sign its checksum.
package enum Format1 {
    static let version = "weft-cache 1"
    static let textKey = "weft.cache.entry"
    private static let checksumKey = "weft.cache.checksum"
    private static let sealKey = "weft.cache.seal"
    private static let entriesMax = 64

    static func tag(of key: StageDigest, partition: String, scope: String) -> String {
        RemoteCacheTag.prefix + StageDigest(of: [version, scope, partition, key.hex]).hex
    }

    /// A manifest that is read by its tag has no digest to be checked against.
    static func checksum(of text: String, _ blobs: [RemoteCacheBlob]) -> BlobDigest {
        BlobDigest(of: Array((text + blobs.map { "\n\($0.descriptor.digest) \($0.descriptor.size)" }.joined()).utf8))
    }

    /// The first entry is the one that the tags name, and the others are steps that it depends on. Nil for a damaged
    /// manifest, or one of another class than the given one. Signatures are not checked.
    package static func segment(_ manifest: Manifest, of partition: String? = nil) -> RemoteCacheSegment? {
        let text = manifest.annotations[textKey, default: ""]
        let lines = text.split(separator: "\n")
        guard lines.count > 2, lines[0] == version, partition.map({ lines[1] == "class " + $0 }) ?? true else {
            return nil
        }
        let diffIDs = lines.dropFirst(2).prefix { $0.hasPrefix("blob ") }.compactMap { BlobDigest($0.dropFirst(5)) }
        let blobs = zip(diffIDs, manifest.layers).map { RemoteCacheBlob($0, digest: $1.digest, size: $1.size) }
        let rest = lines.dropFirst(2 + blobs.count)
        guard manifest.annotations[checksumKey] == "\(checksum(of: text, blobs))", (1...entriesMax).contains(rest.count)
        else { return nil }
        var entries: [RemoteCacheEntry] = []
        for line in rest {
            guard var entry = RemoteCacheEntry(line: line) else { return nil }
            let layer = entry.record?.layer?.diffID
            entry.blobs = entry.mount != nil ? blobs : Array(blobs.filter { $0.diffID == layer }.prefix(1))
            entry.usedAt = RemoteCacheImage.usedAt(manifest)
            // The tags are all that is known of the record's keys.
            entry.updateRecord { [keys = entry.keys] in $0.keys = keys }
            guard entry.isWhole else { return nil }
            entries.append(entry)
        }
        entries[0].seal = manifest.annotations[sealKey].flatMap { StepRecord(text: $0.utf8)?.statement }
        return RemoteCacheSegment(entries)
    }
}
