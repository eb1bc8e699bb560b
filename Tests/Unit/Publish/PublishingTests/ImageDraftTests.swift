// The history and layers of a stage's image, which strict registries compare.
import Digests
import Images
import Solver
import Stages
import Testing

@testable import Publishing

@Suite struct `The image of a stage` {
    private static let platform = Platform(os: "linux", architecture: "amd64", variant: nil)
    private static let layer = LayerID(diffID: BlobDigest(of: [9]), byteCount: 1)

    private static func draft(
        on config: ImageConfig, layers: [LayerID] = [], _ changes: [ConfigChange]
    ) throws -> ImageDraft {
        let blobs = config.diffIDs.map { Descriptor(mediaType: .dockerLayerGzip, digest: $0, size: 1) }
        let root = BaseImage(
            reference: try ImageReference("registry.example/base:1"), manifestDigest: BlobDigest(of: []),
            manifest: Manifest(config: config.encoded().descriptor, layers: blobs), config: config)
        let order = PublishRequest(
            stage: StageIndex(image: 0, number: 0), title: StageTitle(image: "app", name: "a", text: "", place: ""),
            digest: StageDigest(of: ["a"]), content: StageContent(root: .base(root), layers: layers, changes: changes),
            labels: [:], parent: nil, sources: [])
        return ImageDraft(order, root: root, platform: platform, created: "2026-01-01T00:00:00Z")
    }

    private static func base(layers: UInt8, entries: Int) -> ImageConfig {
        var config = ImageConfig(platform: platform)
        config.diffIDs = (0..<layers).map { BlobDigest(of: [$0]) }
        config.history = (0..<entries).map { HistoryEntry(createdBy: "base \($0)") }
        return config
    }

    @Test(arguments: [(0, ["", ""]), (1, ["base 0", ""]), (2, ["base 0", "base 1"]), (4, ["base 0", "base 1"])])
    func `has a history entry for each layer, whatever its base has`(entries: Int, expected: [String]) throws {
        let base = Self.base(layers: 2, entries: entries)
        let copied = try Self.draft(on: base, layers: [Self.layer], [.history(createdBy: "COPY", isEmptyLayer: false)])
        #expect(copied.config.history.filter { !$0.isEmptyLayer }.map(\.createdBy) == expected + ["COPY"])
        #expect(try Self.draft(on: base, []).config.history.filter { !$0.isEmptyLayer }.map(\.createdBy) == expected)
    }

    @Test func `has no history after clearHistory`() throws {
        #expect(try Self.draft(on: Self.base(layers: 2, entries: 2), [.clearHistory]).config.history.isEmpty)
    }

    @Test(arguments: [[], ["ENV A=1", "ENV B=2"]])
    func `keeps a placeholder layer only until it has another`(instructions: [String]) throws {
        var bare = ImageConfig(platform: Self.platform)
        bare.history = instructions.map { HistoryEntry(createdBy: $0, comment: "weft", isEmptyLayer: true) }
        var padded = bare
        let empty = try EmptyLayer.make()
        empty.addAsPlaceholder(to: &padded)
        let labeled = try Self.draft(on: padded, [.history(createdBy: "LABEL", isEmptyLayer: true)])
        #expect(labeled.layers.map(\.diffID) == [empty.diffID])
        #expect(labeled.config.history.count { !$0.isEmptyLayer } == 1)
        let copy = [ConfigChange.history(createdBy: "COPY", isEmptyLayer: false)]
        let copied = try Self.draft(on: padded, layers: [Self.layer], copy)
        #expect(copied.layers.map(\.diffID) == [Self.layer.diffID])
        #expect(copied.config == (try Self.draft(on: bare, layers: [Self.layer], copy).config))
    }

    @Test func `keeps an empty layer that its base has of its own`() throws {
        var base = Self.base(layers: 0, entries: 1)
        base.diffIDs = [try EmptyLayer.make().diffID]
        #expect(try Self.draft(on: base, layers: [Self.layer], []).layers.count == 2)
    }
}
