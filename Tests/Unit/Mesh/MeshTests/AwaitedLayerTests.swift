// Orders of a shard are written before their layers are known, and filled in where they run.
import Digests
import RPC
import Stages
import Testing

@Suite struct `An order of a shard` {
    private static func layer(_ name: String) -> LayerID {
        LayerID(diffID: BlobDigest(of: Array(name.utf8)), byteCount: 1)
    }

    private static func stage(_ number: Int) -> StageIndex { StageIndex(image: 0, number: number) }

    private static func history(_ isEmpty: [Bool]) -> [ConfigChange] {
        isEmpty.map { .history(createdBy: "RUN", isEmptyLayer: $0) }
    }

    /// `a ? b ? ?`: layers that are known, and one that each stage 1 to 3 makes.
    private static let order = ExecRequest(
        stage: stage(4), title: Drawn.title, digest: nil, work: .config,
        parent: StageContent(
            root: .scratch, layers: [layer("a"), layer("b")], changes: history([false, true, false, true, true])),
        sources: [stage(9): StageContent(root: .scratch)], isRemembered: true, origins: nil,
        awaited: [
            AwaitedLayer(maker: stage(1), source: nil, below: 1, line: 1),
            AwaitedLayer(maker: stage(2), source: nil, below: 2, line: 3),
            AwaitedLayer(maker: stage(3), source: nil, below: 2, line: 4),
            AwaitedLayer(maker: stage(2), source: stage(9), below: 0),
        ])

    /// Lines of the history that stand for a layer.
    private static func layerLines(_ content: StageContent) -> Int {
        content.changes.count { if case .history(_, isEmptyLayer: false) = $0 { true } else { false } }
    }

    @Test func `has every layer at its place, whatever order they come in`() {
        let made: [StageIndex: LayerID?] = [
            Self.stage(1): Self.layer("1"), Self.stage(2): Self.layer("2"), Self.stage(3): Self.layer("3"),
        ]
        let whole = ["a", "1", "b", "2", "3"].map(Self.layer)
        for first in [[1], [2], [3], [1, 3], [2, 3], []] {
            let early = made.filter { first.contains($0.key.number) }
            let order = Self.order.filled(by: early).filled(by: made)
            #expect(order.awaited.isEmpty)
            #expect(order.parent.layers == whole, "\(first) first")
            #expect(Self.layerLines(order.parent) == 5)
            #expect(order.sources[Self.stage(9)]?.layers == [Self.layer("2")])
        }
    }

    @Test func `comes with no place above all layers`() {
        let awaited = AwaitedLayer(maker: Self.stage(1), source: nil, below: .max)
        #expect(throws: MessageError.self) { try AwaitedLayer(encoded: awaited.encoded) }
    }

    @Test func `has no layer of a stage that changed no file`() {
        let made: [StageIndex: LayerID?] = [
            Self.stage(1): LayerID?.none, Self.stage(2): Self.layer("2"), Self.stage(3): LayerID?.none,
        ]
        let parent = Self.order.filled(by: made).parent
        #expect(parent.layers == ["a", "b", "2"].map(Self.layer))
        #expect(Self.layerLines(parent) == 3)
        #expect(UnmadeLayer(Self.order.filled(by: made)) == nil)
    }

    @Test func `is not run while something is missing`() {
        let some = Self.order.filled(by: [Self.stage(1): Self.layer("1")])
        #expect(some.awaited.count == 3)
        #expect(UnmadeLayer(some)?.description == "backend/RUN1 depends on a stage that has not been built")
    }
}
