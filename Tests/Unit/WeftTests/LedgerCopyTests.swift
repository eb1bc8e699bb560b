// A ledger's copy on the disk: read as it was written, and not at all when a byte of it is another one.
import Foundation
import Ledgers
import MeshProtocol
import SystemPackage
import TestSupport
import Testing

@testable import MeshAdmin

@Suite(.tags(.io)) struct `A copy of a ledger` {
    private static let questions = [
        LedgerQuery(.succeed(keys: ["a", "b"])), LedgerQuery(.restore([]), repo: "h/r"),
    ]

    private func withCopy(_ body: (FilePath) throws -> Void) throws {
        let path = FilePath(FileManager.default.temporaryDirectory.path).appending("weft-copy-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(atPath: path.string) }
        var writer = try LedgerCopyWriter.begin(path)
        for question in Self.questions { try writer.write(question) }
        try writer.finish()
        try body(path)
    }

    @Test func `is read as it was written`() throws {
        try withCopy { path in
            let reader = try LedgerCopyReader(path)
            #expect(try reader.next() == Self.questions[0])
            #expect(try reader.next() == Self.questions[1])
            #expect(try reader.next() == nil)
        }
    }

    @Test func `is refused when it is not whole`() throws {
        try withCopy { path in
            let url = URL(filePath: path.string)
            let whole = try Data(contentsOf: url)
            for place in stride(from: 0, to: whole.count, by: 7) {
                var other = whole
                other[place] ^= 1
                try other.write(to: url)
                #expect(throws: LedgerCopy.Damaged.self) { try LedgerCopyReader(path) }
            }
            for count in [0, 10, whole.count - 1] {
                try whole.prefix(count).write(to: url)
                #expect(throws: LedgerCopy.Damaged.self) { try LedgerCopyReader(path) }
            }
        }
    }

    @Test func `replaces nothing before it is whole`() throws {
        try withCopy { path in
            let before = try Data(contentsOf: URL(filePath: path.string))
            do {
                var writer = try LedgerCopyWriter.begin(path)
                try writer.write(Self.questions[0])
            }
            #expect(try Data(contentsOf: URL(filePath: path.string)) == before)
            let names = try FileManager.default.contentsOfDirectory(atPath: path.removingLastComponent().string)
            #expect(!names.contains { $0.contains(path.lastComponent?.string ?? "") && $0.hasPrefix(".") })
        }
    }
}
