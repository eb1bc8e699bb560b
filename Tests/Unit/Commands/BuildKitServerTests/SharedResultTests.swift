// A linked target runs its writers again for a dependent, whatever other dependents ask of it meanwhile.
import Digests
import DockerOutputs
import Images
import Stages
import Testing

@testable import BuildKitServer

@Suite struct `Lost writes of a linked target` {
    private static let platform = Platform(os: "linux", architecture: "amd64")
    private let result = SharedResult()
    private let caches: Set = [BlobDigest(of: [1])]
    private let first = Self.image()
    private let second = Self.image()

    private static func image() -> FinishedImage {
        FinishedImage(
            platform: platform, config: ImageConfig(platform: platform), key: BlobDigest(of: []), base: nil,
            baseHistoryCount: 0, builtLayers: [], holders: [:])
    }

    private func offer(_ image: FinishedImage, check: () -> Void = {}) async throws {
        let facts = FactCollector(ref: "", options: [:], platforms: [Self.platform], builder: Self.platform).finished
        try await result.offer(.built([image], facts), check: check)
    }

    @Test(arguments: [false, true]) func `outlast an offer that only rebuilt layers`(isNotedFirst: Bool) async throws {
        result.close()
        try await offer(first)
        if isNotedFirst { result.noteLostWrites(of: first, in: caches) }
        try await offer(second)
        if !isNotedFirst { result.noteLostWrites(of: first, in: caches) }
        #expect(throws: LostWrites.self) { try result.requireWrites() }
    }

    @Test func `are written once for two dependents`() async throws {
        result.close()
        try await offer(first)
        result.noteLostWrites(of: first, in: caches)
        #expect(throws: LostWrites.self) { try result.requireWrites() }
        result.noteLostWrites(of: first, in: caches)
        #expect(throws: Never.self) { try result.requireWrites() }
    }

    @Test func `are waited for when they are missed during a check`() async throws {
        let dependent = Task { [result] in
            defer { result.close() }
            _ = try await result.value()
            return try await result.checkedValue()
        }
        do { try await offer(first) { result.noteLostWrites(of: first, in: caches) } } catch is LostWrites {
            try await offer(second)
        }
        guard case .built(let images, _, _) = try await dependent.value else {
            Issue.record("the target has no image")
            return
        }
        #expect(images.first === second)
    }
}
