// One entry of a remote cache, and its form as an OCI image (RemoteCache.md#format).
package import Digests
import Executor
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

struct CachedResult: Hashable, Sendable {
    /// At least one. A signature is for one key, so a signed result has no more.
    let keys: [StageDigest]
    let stated: StatedStep

    var step: RememberedStep { stated.step }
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
        static let used = "weft.cache.used"
        static let seal = "weft.cache.seal"
    }

    static let version = "weft-cache 1"
    /// Seconds after which a use is recorded again. Each time leaves an untagged manifest behind.
    static let useInterval: Int64 = 6 * 3_600
    /// Seconds by which a writer's clock may be ahead. An entry with a later time could not be replaced or pruned.
    static let clockSkewMax: Int64 = 86_400
    /// Of a result or a mount.
    static let keysMax = 32
    static let resultsMax = 64

    let buildClass: String
    var results: [CachedResult] = []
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
        let steps = results.map { result in
            let record = result.stated.record.map { $0 == UInt8(ascii: "\n") ? UInt8(ascii: "\t") : $0 }
            return "step \(Self.text(of: result.keys)) " + String(decoding: record, as: UTF8.self)
        }
        let mounts = mount.map { ["mount \(Self.text(of: $0.keys)) \($0.text)"] } ?? []
        return ([Self.version, "class " + buildClass] + blobs.map { "blob \($0.diffID)" } + steps + mounts).joined(
            separator: "\n")
    }

    private static func text(of keys: [StageDigest]) -> String { keys.map(\.hex).joined(separator: ",") }

    /// A manifest that is read by its tag has no digest to be checked against.
    package var checksum: BlobDigest {
        BlobDigest(of: Array((text + blobs.map { "\n\($0.descriptor.digest) \($0.descriptor.size)" }.joined()).utf8))
    }

    /// What a seal signs. No step has a layer of zero bytes, so no build can obtain this signature.
    var sealed: (key: StageDigest, step: RememberedStep) {
        (
            StageDigest(of: [Self.version]),
            RememberedStep(layer: LayerName(diffID: checksum, byteCount: 0), on: .anything)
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
        annotations[Annotation.seal] = seal.map { String(decoding: StatedStep(sealed.step, $0).record, as: UTF8.self) }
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
            results.allSatisfy({ $0.step.layer == nil || blob(of: $0.step.layer) != nil })
        else { return nil }
        usedAt = Self.usedAt(manifest)
        seal = manifest.annotations[Annotation.seal].flatMap { StatedStep(record: Array($0.utf8))?.statement }
    }

    static func usedAt(_ manifest: Manifest) -> Int64 {
        max(manifest.annotations[Annotation.used].flatMap { Int64($0) } ?? 0, 0)
    }

    private mutating func take(_ words: [Substring], _ layers: [Descriptor]) -> Bool {
        if words.count == 2, words[0] == "blob", let diffID = BlobDigest(words[1]), blobs.count < layers.count {
            blobs.append(CacheBlob(diffID, digest: layers[blobs.count].digest, size: layers[blobs.count].size))
            return true
        }
        guard words.count == 3 else { return false }
        let keys = words[1].split(separator: ",").compactMap { StageDigest($0) }
        guard (1...Self.keysMax).contains(keys.count) else { return false }
        if words[0] == "mount" {
            mount = MountSummary(keys: keys, text: words[2])
            return mount != nil
        }
        guard words[0] == "step", results.count < Self.resultsMax,
            let stated = StatedStep(record: words[2].utf8.map { $0 == UInt8(ascii: "\t") ? UInt8(ascii: "\n") : $0 }),
            (0...Descriptor.sizeMax).contains(stated.step.layer?.byteCount ?? 0), stated.step.refreshedAt >= 0
        else { return false }
        results.append(CachedResult(keys: keys, stated: stated))
        return true
    }
}
