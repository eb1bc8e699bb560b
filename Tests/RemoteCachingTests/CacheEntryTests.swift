// An entry is read as it was written, and a damaged one is not read at all.
import Digests
import Images
import Stages
import Testing

@testable import RemoteCaching

@Suite struct `An entry of a remote cache` {
    /// Has every field that an entry of steps can have.
    private var full: CacheEntry {
        var step = StepRecord(
            layer: Sample.step("b").layer, on: .chain(Sample.digest("a")), reading: [nil, Sample.digest("source")],
            refreshedAt: 7)
        step.cacheWrite = Sample.digest("write")
        step.createdAt = 6
        step.keys = [Sample.key("b"), Sample.key("content"), Sample.key("output")]
        let statement = StepStatement(certificate: [1], buildClass: "ci", madeAt: 2, signature: [3])
        let top = CachedResult(keys: [Sample.key("b"), Sample.key("content")], record: step.signed(statement))
        return CacheEntry(
            buildClass: "ci", results: [top] + Sample.entry().results,
            omitted: Sample.entry(of: Sample.step("source")).results, blobs: [Sample.blob("b"), Sample.blob("a")],
            usedAt: 9, seal: statement)
    }

    private func read(_ manifest: Manifest, with key: String, as value: String?) -> CacheEntry? {
        var annotations = manifest.annotations
        annotations[key] = value
        return CacheEntry(Manifest(config: manifest.config, layers: manifest.layers, annotations: annotations))
    }

    @Test func `is read as it was written, from an image with a layer`() throws {
        for entry in [full, Sample.mount, Sample.entry(), Sample.entry(of: StepRecord(layer: nil, on: .anything))] {
            let manifest = try Sample.manifest(of: entry)
            #expect(CacheEntry(manifest) == entry)
            #expect(!manifest.layers.isEmpty)
        }
    }

    @Test func `is refused with its text cut short or any byte changed`() throws {
        for entry in [full, Sample.mount] {
            let manifest = try Sample.manifest(of: entry)
            let bytes = Array(manifest.annotations["weft.cache.entry", default: ""].utf8)
            #expect(!bytes.isEmpty)
            for place in bytes.indices {
                var changed = bytes
                changed[place] ^= 1
                for damaged in [changed, Array(bytes[..<place])] {
                    let text = String(decoding: damaged, as: UTF8.self)
                    #expect(read(manifest, with: "weft.cache.entry", as: text) == nil, "\(text)")
                }
            }
            #expect(read(manifest, with: "weft.cache.checksum", as: nil) == nil)
        }
    }

    @Test func `is refused with changed details, and read without any`() throws {
        let manifest = try Sample.manifest(of: full)
        let details = manifest.annotations["weft.cache.details", default: ""]
        #expect(
            read(manifest, with: "weft.cache.details", as: details.replacing("created 6", with: "created 7")) == nil)
        let bare = read(manifest, with: "weft.cache.details", as: nil)
        #expect(bare?.results.map(\.record.text) == full.results.map(\.record.text) && bare?.omitted == [])
    }

    @Test func `is refused with other layers`() throws {
        let manifest = try Sample.manifest(of: full)
        let (first, second) = (manifest.layers[0], manifest.layers[1])
        let longer = Descriptor(mediaType: first.mediaType, digest: first.digest, size: first.size + 1)
        let lists: [[Descriptor]] = [[], [first], [second, first], [longer, second]]
        for layers in lists {
            let changed = Manifest(config: manifest.config, layers: layers, annotations: manifest.annotations)
            #expect(CacheEntry(changed) == nil)
        }
    }

    @Test func `is refused with a right checksum of impossible contents`() throws {
        let (result, blobs) = (Sample.entry().results[0], Sample.entry().blobs)
        let keys = (0...StepRecord.keysMax).map { Sample.key("\($0)") }
        let entries: [CacheEntry] = [
            CacheEntry(buildClass: "", blobs: blobs),
            CacheEntry(buildClass: "", results: [result]),
            CacheEntry(buildClass: "", results: [result], mount: Sample.summary, blobs: blobs),
            CacheEntry(
                buildClass: "", results: Array(repeating: result, count: CacheEntry.resultsMax + 1), blobs: blobs),
            CacheEntry(buildClass: "", results: [CachedResult(keys: keys, record: result.record)], blobs: blobs),
            CacheEntry(buildClass: "", results: [CachedResult(keys: [], record: result.record)], blobs: blobs),
            Sample.entry(of: StepRecord(layer: nil, on: .anything, refreshedAt: -1)),
            Sample.entry(of: StepRecord(layer: LayerName(diffID: blobs[0].diffID, byteCount: -1), on: .anything)),
        ]
        for entry in entries {
            let manifest = try Sample.manifest(of: entry)
            #expect(CacheEntry(manifest) == nil)
        }
    }

    @Test(arguments: ["", "soon", "-9223372036854775808", "99999999999999999999"])
    func `counts as never used when that time is damaged`(time: String) throws {
        let entry = read(try Sample.manifest(of: full), with: "weft.cache.used", as: time)
        #expect(entry?.usedAt == 0)
    }

    @Test func `has another tag for each key, class and cache`() {
        let tags = [("a", "", ""), ("b", "", ""), ("a", "ci", ""), ("a", "", "ci")].map {
            CacheTag.of(Sample.key($0.0), buildClass: $0.1, scope: $0.2)
        }
        #expect(Set(tags).count == 4)
        for tag in tags { #expect(CacheTag.matches(tag)) }
        for tag in ["weft-cache-latest", tags[0] + "0", Sample.key("a").hex] { #expect(!CacheTag.matches(tag)) }
    }
}
