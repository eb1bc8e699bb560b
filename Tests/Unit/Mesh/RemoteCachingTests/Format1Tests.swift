// What a build wrote in the first format. Caches outlive releases, so these inputs never change.
import Digests
import Images
import Mirroring
import Stages
import Testing

@testable import RemoteCaching

@Suite struct `A remote cache of the first format` {
    private func read(_ name: String) throws -> [RemoteCacheEntry] {
        try #require(Format1.segment(try Sample.manifest(Sample.input(name)), of: "")).entries
    }

    private func isRead(_ manifest: Manifest, layers: [Descriptor]? = nil, _ change: (inout [String: String]) -> Void)
        -> Bool
    {
        var annotations = manifest.annotations
        change(&annotations)
        let changed = Manifest(config: manifest.config, layers: layers ?? manifest.layers, annotations: annotations)
        return Format1.segment(changed, of: "") != nil
    }

    @Test(arguments: ["steps-1", "mount-1"])
    func `is refused with its text cut short or any byte changed`(name: String) throws {
        let manifest = try Sample.manifest(Sample.input(name))
        let bytes = Array(manifest.annotations["weft.cache.entry", default: ""].utf8)
        #expect(isRead(manifest) { _ in })
        for place in bytes.indices {
            var changed = bytes
            changed[place] ^= 1
            for damaged in [changed, Array(bytes[..<place])] {
                #expect(!isRead(manifest) { $0["weft.cache.entry"] = String(decoding: damaged, as: UTF8.self) })
            }
        }
        #expect(!isRead(manifest) { $0["weft.cache.checksum"] = nil })
        #expect(Format1.segment(manifest, of: "other") == nil)
    }

    @Test func `is refused with other layers`() throws {
        let manifest = try Sample.manifest(Sample.input("steps-1"))
        let (first, second) = (manifest.layers[0], manifest.layers[1])
        let longer = Descriptor(mediaType: first.mediaType, digest: first.digest, size: first.size + 1)
        let lists: [[Descriptor]] = [[], [first], [second, first], [longer, second]]
        for layers in lists { #expect(!isRead(manifest, layers: layers) { _ in }) }
    }

    @Test func `has the checksum that a seal signs`() throws {
        let checksum = try Sample.manifest(Sample.input("mount-1")).annotations["weft.cache.checksum"]
        let sealed = try read("mount-1")[0].sealed(for: "")
        #expect(sealed.step.layer?.diffID.description == checksum)
    }

    @Test func `has the tags that it had`() throws {
        let key = try read("steps-1")[0].keys[0]
        let (local, mesh) = (
            Format1.tag(of: key, partition: "", scope: ""), Format1.tag(of: key, partition: "ci", scope: "mesh")
        )
        #expect(local == "weft-cache-a587a4f825375848f52983aec714baa0cd97679eae8b302cb32ffff0")
        #expect(mesh == "weft-cache-1a3e88156583e9aea352e3fb29d70fae83b58369e449dba2421552d9")
    }

    @Test func `has a step and the one below it`() throws {
        let entries = try read("steps-1")
        try #require(entries.count == 2)
        let (entry, step) = (entries[0], try #require(entries[0].record))
        #expect(step.layer == LayerID(diffID: entry.blobs[0].diffID, byteCount: 3_584))
        #expect(step.base == StepBase.chain(entries[1].blobs[0].diffID))
        #expect(step.cacheWrite != nil)
        #expect(entry.usedAt == 1_798_847_086)
    }

    @Test func `has a mount and the list of its files`() throws {
        let (entry, bytes) = (try read("mount-1")[0], try Sample.input("mount-index-1"))
        #expect(entry.mount?.coldRun == 21)
        #expect(entry.mount?.measuredAt == 1_798_847_086)
        let index = try MountIndex(encoded: bytes)
        let listing = try TreeListing(encoded: index.listing)
        #expect(listing.usage.bytes == 3)
        #expect(index.packs == [ContentPack.rest(of: listing, beside: []).pack])
        #expect(index.encoded == bytes)
    }
}
