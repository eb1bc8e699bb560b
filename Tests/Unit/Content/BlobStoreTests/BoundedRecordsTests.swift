// Records that limit their own number.
import Digests
import Foundation
import Testing

@testable import BlobStore

@Suite struct `Bounded records` {
    private let scratch: Scratch
    private let records: BoundedRecords

    init() throws {
        scratch = try Scratch()
        records = scratch.store.records(.durations)
    }

    private func key(_ number: Int) -> BlobDigest { BlobDigest(of: Array("\(number)".utf8)) }

    @Test func `drop those that were used least recently, and no other kind's`() throws {
        let kept = Int(BoundedRecords.Kind.durations.keptCount)
        try scratch.store.records(.imageTimes).update(key(1)) { _ in "time" }
        for number in 0...2 * kept {
            try records.update(key(number)) { _ in "\(number)" }
            if number == kept + 1 { #expect(records.text(for: key(0)) == "0") }
        }
        #expect([0, 1, 2, 2 * kept].map { records.text(for: key($0)) != nil } == [true, false, true, true])
        #expect(scratch.store.records(.imageTimes).text(for: key(1)) == "time")
    }

    @Test func `lose no other record to the changes of one`() throws {
        for number in 0...2 * BoundedRecords.Kind.durations.keptCount {
            try records.update(key(number == 0 ? 0 : 1)) { _ in "\(number)" }
        }
        #expect(records.text(for: key(0)) == "0")
    }

    @Test func `lose no concurrent update of any process, and replace a damaged record`() throws {
        let (key, both) = (key(0), [records, try Store(root: scratch.store.root).records(.durations)])
        DispatchQueue.concurrentPerform(iterations: 8) { _ = try? both[$0 % 2].update(key) { ($0 ?? "") + "x" } }
        #expect(records.text(for: key) == "xxxxxxxx")
        try scratch.store.execute("UPDATE records SET body = x'78'")
        #expect(try records.update(key) { $0 ?? "fresh" } == "fresh")
    }
}
