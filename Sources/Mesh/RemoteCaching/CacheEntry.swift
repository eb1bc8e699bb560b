// One entry of a remote cache, and its form as an OCI image (RemoteCache.md#format).
package import Digests
package import Images
import Publishing
import Stages

/// A gzip blob, and the digest of its uncompressed bytes.
struct CacheBlob: Hashable, Sendable {
    let diffID: BlobDigest
    let descriptor: Descriptor

    init(_ diffID: BlobDigest, digest: BlobDigest, size: Int64) {
        (self.diffID, descriptor) = (diffID, Descriptor(mediaType: .dockerLayerGzip, digest: digest, size: size))
    }
}

/// A record as an entry has it.
struct CachedResult: Hashable, Sendable {
    /// The keys that it is found under, at least one. A signature is for one key, so a signed record has no more.
    let keys: [StageDigest]
    var record: StepRecord

    var unsigned: CachedResult { CachedResult(keys: keys, record: record.signed(nil)) }
}

package struct CacheError: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

package enum CacheTag {
    private static let prefix = "weft-cache-"

    /// The version is hashed, so that a later format has tags of its own.
    static func of(_ key: StageDigest, buildClass: String, scope: String) -> String {
        prefix + StageDigest(of: [CacheEntry.version, scope, buildClass, key.hex]).hex
    }

    package static func matches(_ tag: String) -> Bool {
        tag.hasPrefix(prefix) && StageDigest(tag.dropFirst(prefix.count)) != nil
    }
}

/// A step's result followed by those of steps that it depends on, or a cache mount.
package struct CacheEntry: Equatable, Sendable {
    enum Annotation {
        static let text = "weft.cache.entry"
        static let checksum = "weft.cache.checksum"
        static let details = "weft.cache.details"
        static let used = "weft.cache.used"
        static let seal = "weft.cache.seal"
    }

    static let version = "weft-cache 1"
    /// Seconds after which a use is recorded again. Each time leaves an untagged manifest behind.
    static let useInterval: Int64 = 6 * 3_600
    /// Seconds by which a writer's clock may be ahead. An entry with a later time of use would never be pruned.
    static let clockSkewMax: Int64 = 86_400
    static let resultsMax = 64
    static let omittedMax = 1_000

    let buildClass: String
    var results: [CachedResult] = []
    /// Steps that the first result depends on, and whose layers the export left out. They show which refreshes it accounts
    /// for. They are not signed, and are never cache hits.
    var omitted: [CachedResult] = []
    var mount: MountSummary?
    var blobs: [CacheBlob] = []
    /// Unix seconds.
    var usedAt: Int64 = 0
    /// A node's signature of `checksum`. A step's own signature does not say which blob holds its layer.
    var seal: StepStatement?

    /// It has a tag for each.
    var keys: [StageDigest] { mount?.keys ?? results.first?.keys ?? [] }

    func blob(of layer: LayerName?) -> CacheBlob? { blobs.first { $0.diffID == layer?.diffID } }

    private var text: String {
        let steps = results.map(Self.line)
        let mounts = mount.map { ["mount \(Self.text(of: $0.keys)) \($0.text)"] } ?? []
        return ([Self.version, "class " + buildClass] + blobs.map { "blob \($0.diffID)" } + steps + mounts).joined(
            separator: "\n")
    }

    private static func line(of result: CachedResult) -> String {
        let record = result.record.text.map { $0 == UInt8(ascii: "\n") ? UInt8(ascii: "\t") : $0 }
        return "step \(text(of: result.keys)) " + String(decoding: record, as: UTF8.self)
    }

    /// What 0.3.0 does not know, and so must stay out of `text`: a checksum, the details of each result, and the omitted
    /// steps. Nil when there is nothing of that.
    private var details: String? {
        guard !omitted.isEmpty || results.contains(where: { $0.record.createdAt != nil || !$0.record.keys.isEmpty })
        else { return nil }
        let body = (results.map(\.record.details) + omitted.map(Self.line)).joined(separator: "\n")
        return "\(checksum(ofDetails: body[...]))\n" + body
    }

    private func checksum(ofDetails body: Substring) -> BlobDigest { BlobDigest(of: Array("\(checksum) \(body)".utf8)) }

    private static func text(of keys: [StageDigest]) -> String { keys.map(\.hex).joined(separator: ",") }

    /// A manifest that is read by its tag has no digest to be checked against.
    package var checksum: BlobDigest {
        BlobDigest(of: Array((text + blobs.map { "\n\($0.descriptor.digest) \($0.descriptor.size)" }.joined()).utf8))
    }

    /// What a seal signs. No step has a layer of zero bytes, so no build can obtain this signature.
    var sealed: (key: StageDigest, step: StepRecord) {
        (
            StageDigest(of: [Self.version]),
            StepRecord(layer: LayerName(diffID: checksum, byteCount: 0), on: .anything)
        )
    }

    /// The manifest, and the blobs that it names beside `blobs`. Registries differ in the artifacts that they accept, but all
    /// accept an image with a layer.
    func documents() throws -> (manifest: EncodedDocument, parts: [EncodedDocument]) {
        let filler = blobs.isEmpty ? [try EmptyLayer.make()] : []
        var image = ImageConfig(platform: Platform(os: "linux", architecture: "amd64"))
        image.diffIDs = blobs.map(\.diffID) + filler.map(\.diffID)
        image.alignHistory()
        let config = image.encoded()
        var annotations = [Annotation.text: text, Annotation.checksum: "\(checksum)", Annotation.used: "\(usedAt)"]
        annotations[Annotation.seal] = seal.map { String(decoding: sealed.step.signed($0).text, as: UTF8.self) }
        annotations[Annotation.details] = details
        let manifest = ImageForm.oci.manifest(
            config: config.descriptor, layers: blobs.map(\.descriptor) + filler.map(\.document.descriptor))
        return (manifest.encoded(annotatedWith: annotations), [config] + filler.map(\.document))
    }
}

extension CacheEntry {
    /// Nil for anything but a whole entry. Signatures are not checked.
    package init?(_ manifest: Manifest) {
        let lines = manifest.annotations[Annotation.text, default: ""].split(separator: "\n")
        guard lines.count > 2, lines[0] == Self.version, lines[1].hasPrefix("class ") else { return nil }
        self.init(buildClass: String(lines[1].dropFirst("class ".count)))
        for line in lines.dropFirst(2) where !take(line.split(separator: " ", maxSplits: 2), manifest.layers) {
            return nil
        }
        guard manifest.annotations[Annotation.checksum] == "\(checksum)",
            mount == nil ? !results.isEmpty : results.isEmpty,
            results.allSatisfy({ $0.record.layer == nil || blob(of: $0.record.layer) != nil }),
            manifest.annotations[Annotation.details].map({ take(details: $0) }) ?? true
        else { return nil }
        usedAt = Self.usedAt(manifest)
        seal = manifest.annotations[Annotation.seal].flatMap { StepRecord(text: $0.utf8)?.statement }
    }

    static func usedAt(_ manifest: Manifest) -> Int64 {
        max(manifest.annotations[Annotation.used].flatMap { Int64($0) } ?? 0, 0)
    }

    private mutating func take(_ words: [Substring], _ layers: [Descriptor]) -> Bool {
        if words.count == 2, words[0] == "blob", let diffID = BlobDigest(words[1]), blobs.count < layers.count {
            blobs.append(CacheBlob(diffID, digest: layers[blobs.count].digest, size: layers[blobs.count].size))
            return true
        }
        if words.count == 3, words[0] == "mount", let keys = Self.keys(words[1]) {
            mount = MountSummary(keys: keys, text: words[2])
            return mount != nil
        }
        guard results.count < Self.resultsMax, let result = Self.result(words) else { return false }
        results.append(result)
        return true
    }

    private mutating func take(details: String) -> Bool {
        let parts = details.split(separator: "\n", maxSplits: 1)
        guard parts.count == 2, parts[0] == "\(checksum(ofDetails: parts[1]))" else { return false }
        let lines = parts[1].split(separator: "\n")
        for (index, line) in zip(results.indices, lines) { results[index].record.read(details: line) }
        omitted = lines.dropFirst(results.count).prefix(Self.omittedMax).compactMap {
            Self.result($0.split(separator: " ", maxSplits: 2))
        }
        return true
    }

    private static func keys(_ list: Substring) -> [StageDigest]? {
        let keys = list.split(separator: ",").compactMap { StageDigest($0) }
        return (1...StepRecord.keysMax).contains(keys.count) ? keys : nil
    }

    private static func result(_ words: [Substring]) -> CachedResult? {
        guard words.count == 3, words[0] == "step", let keys = keys(words[1]),
            let record = StepRecord(text: words[2].utf8.map { $0 == UInt8(ascii: "\t") ? UInt8(ascii: "\n") : $0 }),
            (0...Descriptor.sizeMax).contains(record.layer?.byteCount ?? 0), record.refreshedAt >= 0
        else { return nil }
        return CachedResult(keys: keys, record: record)
    }
}

extension [CachedResult] {
    /// Those that are from a later refresh than all of `others` with one of their keys.
    func outdating(_ others: [CachedResult]) -> [CachedResult] {
        var byKey: [StageDigest: [StepRecord]] = [:]
        for other in others { for key in other.keys { byKey[key, default: []].append(other.record) } }
        return filter { result in
            let same = result.keys.flatMap { byKey[$0] ?? [] }
            return !same.isEmpty && same.allSatisfy { StepChoice.outdates(result.record, $0) }
        }
    }
}
