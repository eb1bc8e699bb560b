// What a node remembers of refreshes, and what it passes on.
import Digests
import Executor
import Foundation
import SystemPackage
import TestSupport
import Testing

@Suite(.tags(.io)) struct `A log of refreshes` {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    private var path: FilePath { FilePath(scratch.path).appending("refreshes") }

    private func entry(_ key: UInt8, _ time: Int64) -> RefreshLog.Entry {
        .init(key: BlobDigest(of: [key]), time: time)
    }

    @Test func `keeps the latest time of each key, and passes on only news`() {
        let log = RefreshLog(at: path)
        log.note([entry(1, 5), entry(2, 0), entry(3, .max)])
        let (first, cursor) = log.entries(after: .init())
        log.note([entry(1, 4), entry(1, 5), entry(1, 6)])
        #expect(first == [entry(1, 5)] && log.entries(after: cursor).entries == [entry(1, 6)])
        #expect(RefreshLog(at: path).time(of: entry(1, 0).key) == 6)
        #expect(RefreshLog(at: path).entries(after: cursor).entries.count == 2)
    }

    @Test func `goes on after an entry that a crash has cut off`() throws {
        let bytes = RefreshLog.Entry.encoded([entry(1, 5), entry(2, 500)])
        try Data(bytes.dropLast()).write(to: URL(filePath: path.string))
        RefreshLog(at: path).note([entry(3, 7)])
        #expect(RefreshLog(at: path).entries(after: .init()).entries == [entry(1, 5), entry(3, 7)])
    }

    @Test func `drops the oldest entries, and does not take them back`() {
        let log = RefreshLog(at: path, keptCount: 2)
        log.note([entry(1, 9), entry(2, 1), entry(3, 8), entry(4, 2)])
        let cursor = log.entries(after: .init()).next
        log.note([entry(5, 3)])
        log.note([entry(2, 1), entry(5, 3)])
        #expect(log.entries(after: cursor).entries == [entry(1, 9), entry(3, 8)])
        #expect(RefreshLog(at: path).entries(after: .init()).entries.count == 2)
    }
}
