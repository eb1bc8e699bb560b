// What an inventory takes for an overwrite.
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

    @Test mutating func `ignores the bookkeeping of package managers`() throws {
        #expect(try update(["trim.txt": "1"]) == nil && update(["trim.txt": "2"]) == nil)
    }

    @Test mutating func `ignores the unfinished files of running steps, but not what they overwrite`() throws {
        #expect(try update(["old": "1"]) == nil && update(["part": "1", "new": "1"], isBusy: true) == nil)
        #expect(try update(["part": nil, "new": "2"], isBusy: true) == nil && update(["old": "2"], isBusy: true) == 1)
        #expect(try update([:]) == nil && update(["new": "3"]) == 2)
    }
}
