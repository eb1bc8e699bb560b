// Records in a directory that limits its own size.
import Digests
import Foundation
import SystemPackage
import TestSupport
import Testing

@testable import BlobStore

@Suite final class `Bounded records` {
    private let root = TemporaryPath.unique()
    private let records: BoundedRecords
    private let store: Store

    init() throws {
        store = try Store(root: FilePath(root), layers: .packed)
        records = store.imageTimes
    }

    deinit { try? FileManager.default.removeItem(atPath: root) }

    private func key(_ number: Int) throws -> BlobDigest {
        try #require(BlobDigest(hex: String(format: "%064d", number)))
    }
    private func path(_ number: Int) throws -> String { "\(root)/image-times/00/\(try key(number).hex)" }

    @Test func `drop the one that was used least recently`() throws {
        let limit = BoundedRecords.recordsPerDirectoryMax
        for number in 0..<limit {
            try records.update(key(number)) { _ in "\(number)" }
            try FileManager.default.setAttributes(
                [.modificationDate: Date(timeIntervalSince1970: Double(1_000 + number))], ofItemAtPath: path(number))
        }
        #expect(try records.text(for: key(0)) == "0")
        try records.update(key(limit)) { _ in "new" }
        #expect(try (0...limit).filter { try records.text(for: key($0)) == nil } == [1])
    }

    @Test func `lose no concurrent update, and replace a damaged record`() throws {
        let key = try key(0)
        DispatchQueue.concurrentPerform(iterations: 8) { [records] _ in
            _ = try? records.update(key) { ($0 ?? "") + "x" }
        }
        #expect(records.text(for: key) == "xxxxxxxx")
        try Data("torn".utf8).write(to: URL(filePath: path(0)))
        #expect(try records.update(key) { $0 ?? "fresh" } == "fresh")
    }
}
