// Tables that a long-running process fills: they keep what is recent, and never outgrow their limit.
import Digests
import SystemPackage
import Testing

@testable import BlobStore

@Suite struct `Bounded caches` {
    @Test func `keep the last half of their capacity, and never more than all of it`() {
        var cache = BoundedCache<Int, Int>(capacity: 10)
        for key in 0..<100 {
            cache[key] = -key
            #expect(cache.count <= 10)
            #expect((max(key - 4, 0)...key).allSatisfy { cache[$0] == -$0 })
        }
        #expect(cache[89] == nil)
    }

    @Test func `replace and remove a key of either generation`() {
        var cache = BoundedCache<Int, String>(capacity: 4)
        for key in 0..<3 { cache[key] = "old" }
        cache[0] = "new"
        cache[1] = nil
        cache[2] = nil
        #expect([cache[0], cache[1], cache[2]] == ["new", nil, nil] && cache.count == 1)
    }

    @Test func `of a store's layers forget the oldest`() {
        let known = KnownLayers()
        let digests = (0...KnownLayers.layersMax).map { BlobDigest(of: Array("\($0)".utf8)) }
        for digest in digests {
            known[digest] = KnownLayers.Layer(path: "/layer", isOpaque: false, hasImplied: false)
            known.note(digests[0], of: digest)
        }
        #expect(known[digests[0]] == nil && !known.isKnown(digests[0], of: digests[0]))
        #expect(
            digests.suffix(KnownLayers.layersMax / 2).allSatisfy {
                known[$0] != nil && known.isKnown(digests[0], of: $0)
            })
    }
}
