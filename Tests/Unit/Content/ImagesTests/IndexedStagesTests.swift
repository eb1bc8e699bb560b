// The tag and the document of the index of an image's platforms.
import Digests
import Images
import Testing

@Suite struct `Indexed stages` {
    private let stages: IndexedStages

    init() throws {
        stages = IndexedStages(
            try ["linux/arm64", "linux/amd64", "linux/arm/v7"].enumerated().map { number, platform in
                let id = StageID(digest: StageDigest(of: [platform]), timestamp: 1_700_000_000_000 + Int64(number))
                return IndexedStages.Entry(platform: try Platform(platform), stage: id)
            })
    }

    private func manifests(_ types: MediaType...) -> [Descriptor] {
        types.enumerated().map { EncodedDocument(bytes: [UInt8($0)], mediaType: $1).descriptor }
    }

    @Test func `the tag is werf's`() {
        let id = StageID(indexOf: ["aaa-1", "bbb-2"])
        #expect(id.description == "224e4ce7b5357411ad8c71c15473c28577a1c4b9f9a981f58af88fe3")
        #expect(StageID(tag: id.description) == nil)
        #expect(id != StageID(digest: id.digest, timestamp: 0))
    }

    @Test func `entries are in the order of the platforms' names`() {
        #expect(stages.entries.map(\.platform.description) == ["linux/amd64", "linux/arm/v7", "linux/arm64"])
        #expect(stages.entries.map { $0.stage.timestamp % 10 } == [1, 2, 0])
    }

    @Test func `one manifest in OCI's form makes the index OCI's`() {
        #expect(
            stages.index(of: manifests(.dockerManifest, .dockerManifest, .dockerManifest)).mediaType == .dockerIndex)
        #expect(stages.index(of: manifests(.dockerManifest, .ociManifest, .dockerManifest)).mediaType == .ociIndex)
    }

    @Test func `indexes are equal by their platforms and manifests alone`() {
        let parts = manifests(.dockerManifest, .dockerManifest, .dockerManifest)
        let index = stages.index(of: parts)
        let attestation = Descriptor(
            mediaType: .ociManifest, digest: parts[0].digest, size: 1,
            platform: Platform(os: "unknown", architecture: "unknown"))
        let rewritten = ManifestIndex(mediaType: .ociIndex, manifests: index.manifests.reversed() + [attestation])
        #expect(rewritten.listsSameImages(as: index))
        #expect(!stages.index(of: parts.reversed()).listsSameImages(as: index))
        #expect(!ManifestIndex(manifests: index.manifests.dropLast()).listsSameImages(as: index))
        #expect(!index.listsSameImages(as: ManifestIndex(manifests: index.manifests.dropLast())))
    }

    @Test func `the text of a local tag is read back, and no other`() {
        #expect(IndexedStages(stored: stages.stored) == stages)
        let id = stages.entries[0].stage
        for text in ["", "manifest 00", "stage \(id)", "stage 12 linux/amd64", "stage \(id) linux/amd64\nboot 1"] {
            #expect(IndexedStages(stored: Array(text.utf8)) == nil, "\(text)")
        }
    }
}
