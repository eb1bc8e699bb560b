// How long a local repo believes that a layer is in the store.
import Digests
import Testing

@testable import Publishing

@Suite struct `Layers that were found a moment ago` {
    private let one = BlobDigest(of: [1])
    private let two = BlobDigest(of: [2])

    @Test func `spare the disk, and absent ones do not`() {
        let recent = RecentLayers()
        #expect(recent.containsAll([one], now: 1_000) { _ in true })
        #expect(!recent.containsAll([one, two], now: 1_001) { _ in false })
        #expect(recent.containsAll([one, two], now: 1_002) { $0 == two })
    }

    @Test(arguments: [999, 1_000 + RecentLayers.millisecondsMax]) func `are looked for again at another time`(
        now: Int64
    ) {
        let recent = RecentLayers()
        #expect(recent.containsAll([one], now: 1_000) { _ in true })
        #expect(!recent.containsAll([one], now: now) { _ in false })
    }
}
