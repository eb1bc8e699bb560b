// What a build wrote in the first format. Caches outlive releases, so these inputs never change.
import Digests
import Foundation
import Images
import Mirroring
import Stages
import Testing

@testable import RemoteCaching

@Suite struct `A remote cache of the first format` {
    private func input(_ name: String) throws -> [UInt8] {
        let file = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Inputs/" + name)
        return [UInt8](try Data(contentsOf: file))
    }

    private func read(_ name: String) throws -> CacheEntry {
        let manifest = try Sample.manifest(input(name))
        return try #require(CacheEntry(manifest))
    }

    @Test(arguments: ["steps-1", "mount-1"]) func `is written again as it was`(name: String) throws {
        let (written, bytes) = (try read(name).documents().manifest.bytes, try input(name))
        #expect(written == bytes)
    }

    @Test func `has the tags that it had`() throws {
        let key = try read("steps-1").keys[0]
        let (local, mesh) = (
            CacheTag.of(key, buildClass: "", scope: ""), CacheTag.of(key, buildClass: "ci", scope: "mesh")
        )
        #expect(local == "weft-cache-a587a4f825375848f52983aec714baa0cd97679eae8b302cb32ffff0")
        #expect(mesh == "weft-cache-1a3e88156583e9aea352e3fb29d70fae83b58369e449dba2421552d9")
    }

    @Test func `has a step and the one below it`() throws {
        let entry = try read("steps-1")
        try #require(entry.results.count == 2)
        let step = entry.results[0].record
        #expect(step.layer == LayerName(diffID: entry.blobs[0].diffID, byteCount: 3_584))
        #expect(step.base == StepBase.chain(entry.blobs[1].diffID))
        #expect(step.cacheWrite != nil)
        #expect(entry.usedAt == 1_798_847_086)
    }

    @Test func `has a mount and the list of its files`() throws {
        let (entry, bytes) = (try read("mount-1"), try input("mount-index-1"))
        #expect(entry.mount?.coldRun == 21)
        #expect(entry.mount?.measuredAt == 1_798_847_086)
        let index = try MountIndex(encoded: bytes)
        let listing = try TreeListing(encoded: index.listing)
        #expect(listing.usage.bytes == 3)
        #expect(index.packs == [ContentPack.rest(of: listing, beside: []).pack])
        #expect(index.encoded == bytes)
    }
}
