// Which pushed images stay when the disk needs room, for how long, and how the others go.
import BlobStore
import Digests
import Foundation
import HTTPTypes
import Images
import Settings
import SystemPackage
import TestSupport
import Testing

@testable import RegistryServer

@Suite(.tags(.io)) struct `Pushed images` {
    let scratch: Scratch
    let registry: CalledRegistry

    private static let daySeconds: Int64 = 24 * 60 * 60

    init() throws {
        scratch = try Scratch()
        registry = scratch.registry()
    }

    /// Whether a cleaning after so many days has to leave it.
    private func stays(_ image: TestImage, days: Int64) throws -> Bool {
        let now = Int64(Date().timeIntervalSince1970) + days * Self.daySeconds
        let needed = try RegistryClaims(scratch.contents, now: now).claims().filter { $0.standing == .root }
            .flatMap(\.item.needs)
        let parts = [image.manifest.digest, image.config.digest, BlobDigest(of: image.layer)].map(ItemName.blob)
        return Set(needed).isSuperset(of: parts)
    }

    @Test func `stay while a tag names them, and two weeks longer`() async throws {
        let (old, new) = (TestImage("old"), TestImage("newer"))
        await registry.push(old, to: "app", tag: "latest")
        await registry.push(new, to: "app", tag: "latest")
        #expect(try stays(old, days: 13))
        #expect(try !stays(old, days: 15))
        #expect(try stays(new, days: 400))
    }

    @Test func `stay by their digests where there never was a tag`() async throws {
        let image = TestImage("app")
        await registry.push(image, to: "app", tag: image.manifest.digest.description)
        #expect(try stays(image, days: 400))
    }

    @Test func `go from a cache repo as wholes, the least recently used first`() async throws {
        let (cold, warm, kept) = (TestImage("cold"), TestImage("warmer"), TestImage("of a project"))
        await registry.push(warm, to: "cache/app", tag: "warm")
        await registry.push(cold, to: "cache/app", tag: "cold")
        await registry.push(kept, to: "app", tag: "v1")
        try leaveAlone(hours: 2)
        #expect(await registry(.get, "/v2/cache/app/manifests/warm").status == 200)
        let claims = RegistryClaims(
            scratch.contents, caches: [try #require(RepoPattern("cache/**"))], now: Int64(Date().timeIntervalSince1970))
        let cleaner = StoreCleaner(scratch.store, owners: [claims], layersOfStep: { _ in nil })
        // Each cleaning frees one of the three blobs of an image.
        for _ in 0..<3 {
            let size = try #require(try cleaner.clean(CleaningRequest(isDryRun: true))).storeBytes
            #expect(try cleaner.clean(CleaningRequest(budget: size - 1))?.failures == [])
        }
        #expect(await registry(.get, "/v2/cache/app/manifests/cold").status == 404)
        #expect(await registry(.get, "/v2/cache/app/manifests/\(cold.manifest.digest)").status == 404)
        #expect(await registry(.get, "/v2/cache/app/blobs/\(BlobDigest(of: cold.layer))").status == 404)
        let tags = await registry(.get, "/v2/cache/app/tags/list").text
        #expect(tags.contains("warm") && !tags.contains("cold"))
        for (image, repo) in [(warm, "cache/app"), (kept, "app")] {
            #expect(await registry(.get, "/v2/\(repo)/manifests/\(image.manifest.digest)").status == 200)
            #expect(await registry(.get, "/v2/\(repo)/blobs/\(BlobDigest(of: image.layer))").status == 200)
        }
    }

    /// Whoever fills a cache sends the layers that it has, and no manifest when some are missing.
    @Test func `are waited for in parts, in cache repos not for long`() async throws {
        let layer = Array("a layer without an image".utf8)
        for repo in ["cache/app", "app"] { await registry.push(blob: layer, to: repo) }
        func waiting(hours: Int64) throws -> Set<String> {
            let now = Int64(Date().timeIntervalSince1970) + hours * 3_600
            let caches = [try #require(RepoPattern("cache/**"))]
            let claims = try RegistryClaims(scratch.contents, caches: caches, now: now).claims()
            return Set(claims.filter { $0.item.needs.contains(.blob(BlobDigest(of: layer))) }.map(\.item.name.text))
        }
        #expect(try waiting(hours: 0) == ["registry/cache/app", "registry/app"])
        #expect(try waiting(hours: 2) == ["registry/app"])
        #expect(try waiting(hours: 25).isEmpty)
    }

    /// As if nobody had used anything for so long.
    private func leaveAlone(hours: Double) throws {
        let root = scratch.store.root.string
        let then = Date(timeIntervalSinceNow: -hours * 3_600)
        for name in try FileManager.default.subpathsOfDirectory(atPath: root) {
            try FileManager.default.setAttributes([.modificationDate: then], ofItemAtPath: root + "/" + name)
        }
    }
}
