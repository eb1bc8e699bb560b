// A segment is read as it was written, and its tag names it. Caches outlive releases, so the golden input never changes.
import Digests
import Images
import Stages
import Testing

@testable import RemoteCaching

@Suite struct `A segment of a remote cache` {
    /// Has every field that an entry can have.
    private var entries: [RemoteCacheEntry] {
        var step = StepRecord(
            layer: Sample.step("b").layer, on: .chain(Sample.digest("a")), reading: [nil, Sample.digest("source")],
            refreshedAt: 7)
        step.cacheWrite = Sample.digest("write")
        step.createdAt = 6
        step.keys = [Sample.key("b"), Sample.key("content"), Sample.key("output")]
        let statement = StepSignature(certificate: [1], partition: "c i", madeAt: 2, signature: [3])
        let top = RemoteCacheEntry(
            keys: [Sample.key("b"), Sample.key("content")], content: .step(step.signed(statement)),
            blobs: [Sample.blob("b")], seal: statement)
        let empty = RemoteCacheEntry(keys: [Sample.key("empty")], content: .step(StepRecord(layer: nil, on: .anything)))
        return [top, empty, Sample.entry("source").omitting, Sample.mount].map { entry in
            var entry = entry
            entry.usedAt = 9
            return entry
        }
    }

    private func read(_ text: String) -> [RemoteCacheEntry]? {
        RemoteCacheSegment(encoded: Array(text.utf8)[...])?.entries
    }

    private var text: String { String(decoding: RemoteCacheSegment(entries).encoded, as: UTF8.self) }

    @Test func `has the text that it had`() throws {
        let golden = try Sample.input("segment-2")
        #expect(RemoteCacheSegment(entries).encoded == golden)
        #expect(RemoteCacheSegment(encoded: golden[...])?.entries == entries)
    }

    @Test func `skips the fields of a later release`() {
        #expect(read(text.replacing("\n details", with: "\n origin a b c d\n details")) == entries)
    }

    @Test func `is refused with impossible contents`() {
        let keys = (0...StepRecord.keysMax).map { Sample.key("\($0)") }
        var bad = [RemoteCacheEntry](repeating: Sample.entry(), count: 6)
        bad[0].blobs = []
        bad[1].blobs = [Sample.blob("other")]
        bad[2].keys = keys
        bad[3].keys = []
        bad[4].updateRecord { $0.refreshedAt = -1 }
        bad[5].blobs = [RemoteCacheBlob(Sample.digest("a"), digest: Sample.digest("a"), size: -1)]
        for entry in bad {
            #expect(RemoteCacheSegment(encoded: RemoteCacheSegment([entry]).encoded[...]) == nil, "\(entry)")
        }
        for text in ["", "used -1", "used 1\n blob", "used 1\nstep"] { #expect(read(text) == nil) }
    }

    @Test func `is read without a crash when it is cut short or has a changed byte`() {
        let bytes = RemoteCacheSegment(entries).encoded
        for place in bytes.indices {
            var changed = bytes
            changed[place] = UInt8(ascii: " ")
            for damaged in [changed[...], bytes[..<place]] {
                #expect(RemoteCacheSegment(encoded: damaged)?.entries.allSatisfy(\.isWhole) != false)
            }
        }
    }

    @Test func `an index has its sequence number as its time, so two writers give it one manifest`() throws {
        let image = try RemoteCacheImage(.index, log: "0123456789abcdef", sequence: 12, contents: [1, 2], blobs: [])
        #expect(String(decoding: image.manifest.bytes, as: UTF8.self).contains(#""weft.cache.used":"12""#))
    }

    @Test func `counts only under the tag that it was written for`() throws {
        let log = RemoteCacheTag.log(scope: "main", partition: "")
        let image = try RemoteCacheImage(
            .segment(isRefresh: false, usedAt: 9), log: log, sequence: 5, contents: [1, 2], blobs: [])
        let (tag, blob) = (image.tag, image.parts[0].bytes)
        #expect(LogTag(tag.description) == tag)
        #expect(RemoteCacheImage.contents(of: blob, at: tag) == [1, 2])
        let others = [("-s-5-", "-s-6-"), ("-s-", "-i-"), (log, RemoteCacheTag.log(scope: "main", partition: "ci"))]
        for (old, new) in others {
            let other = try #require(LogTag(tag.description.replacing(old, with: new)))
            #expect(RemoteCacheImage.contents(of: blob, at: other) == nil)
        }
    }

    @Test func `has the tags that it had, and no others count as a cache's`() {
        let tag = LogTag(
            log: RemoteCacheTag.log(scope: "mesh", partition: "ci"), kind: .index, sequence: LogTag.sequenceMax,
            digest: Sample.digest("a"), size: Int64(LogTag.Kind.index.bytesMax))
        let marker = RefreshMarker(scope: "mesh").next.description
        #expect(tag.description == "weft-cache-795da73516732c4e-i-999999999999-134217728-\(Sample.digest("a").hex)")
        #expect(marker == "weft-cache-0-cb697dd33b3d0550-1")
        for name in [tag.description, marker] { #expect(RemoteCacheTag.matches(name) && ImageReference.isTag(name)) }
        for name in ["weft-cache-latest", "\(tag)0", "\(marker)-1", "weft-cache-0-notes-1", Sample.key("a").hex] {
            #expect(!RemoteCacheTag.matches(name))
        }
    }
}
