// The history of a cache mount: its estimates, its limit and its encoding.
import Digests
import Testing

@testable import BlobStore

@Suite struct `Cache histories` {
    private static func name(_ number: Int) -> BlobDigest { BlobDigest(of: Array("\(number)".utf8)) }

    @Test func `keep the first successful run apart from the average of later ones`() {
        var history = CacheMountHistory(directory: Self.name(0))
        for (now, duration) in [nil, 900, 100, nil, 500].enumerated() {
            history.record(Self.name(1), at: Int64(now), duration: duration.map { Int64($0) })
        }
        #expect(history.steps == [CacheMountHistory.Step(name: Self.name(1), usedAt: 4, firstRun: 900, laterRuns: 200)])
    }

    @Test func `drop the least recently used step`() {
        var history = CacheMountHistory(directory: Self.name(0))
        for number in Array(0..<CacheMountHistory.stepsMax) + [0, CacheMountHistory.stepsMax] {
            history.record(Self.name(number), at: 1, duration: 1)
        }
        #expect(
            history.steps.map(\.name)
                == (Array(2..<CacheMountHistory.stepsMax) + [0, CacheMountHistory.stepsMax]).map(Self.name))
    }

    @Test func `are read as they were written`() {
        var history = CacheMountHistory(directory: Self.name(0))
        history.record(Self.name(1), at: 7, duration: nil)
        history.record(Self.name(2), at: 8, duration: 30)
        let text = "\(Self.name(0).hex)\n\(Self.name(1).hex) 7 - -\n\(Self.name(2).hex) 8 30 -"
        #expect(history.encoded == Array(text.utf8))
        #expect(CacheMountHistory(encoded: history.encoded) == history)
    }

    @Test(arguments: ["", "..", "\(name(0).hex)\nstep", "\(name(0).hex)\n\(name(1).hex) - 1 1"])
    func `count as absent when they are malformed`(text: String) {
        #expect(CacheMountHistory(encoded: Array(text.utf8)) == nil)
    }
}
