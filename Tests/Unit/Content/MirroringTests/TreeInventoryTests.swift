// What an inventory takes for an overwrite.
import Foundation
import Layers
import Linux
import Mirroring
import SystemPackage
import TestSupport
import Testing

@Suite(.tags(.io)) struct `An inventory` {
    private let scratch: TemporaryDirectory
    private var inventory = TreeInventory()

    init() throws { scratch = try TemporaryDirectory() }

    /// - Parameter files: nil removes one.
    private mutating func update(_ files: [String: String?], isBusy: Bool = false) throws -> Int64? {
        for (name, text) in files {
            let path = try FileName("\(scratch.path)/\(name)")
            try? Kernel.remove(path, at: Kernel.workingDirectory)
            if let text { try Kernel.writeFile(path, Array(text.utf8), mode: 0o644) }
        }
        inventory = try TreeInventory(encoded: inventory.encoded(withStamps: true))
        return try inventory.update(
            from: Directory(FilePath(scratch.path)), as: inventory.number + 1,
            busySince: isBusy ? FileTime(seconds: 0) : nil
        ).oldestOverwritten
    }

    @Test mutating func `names the update that added a changed or removed file`() throws {
        let changes: [[String: String?]] = [
            ["a": "1"], ["b": "1"], ["a": "1"], ["b": "2"], ["b": "3"], ["a": nil, "b": "4"], [:],
        ]
        #expect(try changes.map { try update($0) } == [nil, nil, nil, 2, 2, 1, nil])
    }

    /// - Parameter change: gets the file's path. The clock has ticked since the last update.
    private mutating func hasRewrites(of name: String, _ change: (URL) throws -> Void) async throws -> Bool {
        try await Task.sleep(for: .milliseconds(25))
        try change(URL(filePath: "\(scratch.path)/\(name)"))
        return try inventory.update(from: Directory(FilePath(scratch.path)), as: inventory.number + 1).rewrittenAt
            != nil
    }

    @Test mutating func `notices once that a file was written again with its old content`() async throws {
        let write = { (file: URL) in try Data("1".utf8).write(to: file) }
        #expect(try await hasRewrites(of: "a", write) == false)
        #expect(try await hasRewrites(of: "a") { _ in } == false)
        #expect(try await hasRewrites(of: "a", write))
        #expect(try await hasRewrites(of: "b", write) == false)
    }

    /// The offset is that of the new mtime from the present, in seconds; nil writes the file.
    @Test(arguments: [(true, 0.5, false), (true, -3600, true), (true, nil, true), (false, 0.5, true)])
    mutating func `takes a present mtime for a use record only in a file that is named by a hash`(
        isHash: Bool, offset: Double?, isRewrite: Bool
    ) async throws {
        let name = isHash ? String(repeating: "0f", count: 32) + "-d" : "program"
        _ = try update([name: "1"])
        let found = try await hasRewrites(of: name) { file in
            guard let offset else { return try Data("1".utf8).write(to: file) }
            try FileManager.default.setAttributes([.modificationDate: Date.now + offset], ofItemAtPath: file.path)
        }
        #expect(found == isRewrite)
    }

    @Test mutating func `ignores the bookkeeping of package managers`() throws {
        #expect(try update(["trim.txt": "1"]) == nil && update(["trim.txt": "2"]) == nil)
    }

    @Test mutating func `ignores the unfinished files of running steps, but not what they overwrite`() throws {
        #expect(try update(["old": "1"]) == nil && update(["part": "1", "new": "1"], isBusy: true) == nil)
        #expect(try update(["part": nil, "new": "2"], isBusy: true) == nil && update(["old": "2"], isBusy: true) == 1)
        #expect(try update([:]) == nil && update(["new": "3"]) == 2)
    }
}
