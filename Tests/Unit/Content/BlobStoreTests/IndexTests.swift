// The store's index: who creates it, and what damage to its files costs.
import Digests
import Foundation
import Glibc
import Linux
import SQLite
import Synchronization
import SystemPackage
import Testing

@testable import BlobStore

@Suite struct `The index of a store` {
    private static let keys = (0..<40).map { StageDigest(of: ["\($0)"]) }

    private static func body(of key: StageDigest) -> [UInt8] { Array(String(repeating: key.hex, count: 8).utf8) }

    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    @Test func `is created once by processes that begin at once`() throws {
        let stores = try Self.keys.prefix(8).map { _ in try Store(root: scratch.store.root) }
        DispatchQueue.concurrentPerform(iterations: stores.count) { try? stores[$0].steps.write(Self.keys[$0], [1]) }
        #expect(Self.keys.prefix(8).compactMap(scratch.store.steps.read).count == 8)
    }

    @Test func `gives the right record or none, whichever page is damaged`() throws {
        for key in Self.keys { try scratch.store.steps.write(key, Self.body(of: key)) }
        try scratch.store.execute("PRAGMA wal_checkpoint(TRUNCATE)")
        try scratch.store.close()
        let whole = try Data(contentsOf: URL(filePath: scratch["store/index/index.db"].string))
        var misses = 0
        for page in stride(from: 0, to: whole.count, by: 4_096) {
            var damaged = whole
            let range = page % 8_192 == 0 ? page..<page + 4_096 : page + 3_000..<page + 3_100
            damaged.replaceSubrange(range, with: Data(repeating: 7, count: range.count))
            try run("/bin/sh", "-c", "rm -r $0; mkdir $0", scratch["store/index"].string)
            try damaged.write(to: URL(filePath: scratch["store/index/index.db"].string))
            let store = try Store(root: scratch.store.root)
            for key in Self.keys {
                if let body = store.steps.read(key) { #expect(body == Self.body(of: key)) } else { misses += 1 }
            }
            #expect(try StoreCleaner(store, owners: []) { _ in [] }.clean(CleaningRequest(budget: 0)) != nil)
            try store.steps.write(Self.keys[0], [1])
            #expect(store.steps.read(Self.keys[0]) == [1], "page \(page / 4_096)")
            try store.close()
        }
        #expect(misses >= Self.keys.count)
    }

    @Test(arguments: ["rm -r $0", "rm $0/index.db", "mv $0 $0.old; mkdir $0; touch $0/index.db"])
    func `is shared again by running processes after its loss`(_ damage: String) throws {
        let other = try Store(root: scratch.store.root)
        try other.steps.write(Self.keys[0], [0])
        #expect(scratch.store.steps.read(Self.keys[0]) == [0])
        try run("/bin/sh", "-c", damage, scratch["store/index"].string)
        try other.steps.write(Self.keys[1], [1])
        try scratch.store.steps.write(Self.keys[2], [2])
        for store in [scratch.store, other] { #expect(Self.keys.prefix(3).map(store.steps.read) == [nil, [1], [2]]) }
    }

    @Test func `leaves no long log for the next process to read`() throws {
        for round in 0..<30 {
            let store = try Store(root: scratch.store.root)
            for key in Self.keys.prefix(8) { try store.steps.write(key, [UInt8(round)]) }
            try store.close()
            #expect(Disk.size(scratch["store/index/index.db-wal"]) ?? 0 <= 256 << 10)
        }
    }

    /// A test cannot count on an NFS server. weft does not know ramfs as a local file system either.
    @Test(Privilege.trait) func `needs no shared memory on a file system that may be remote`() async {
        await #expect(processExitsWith: .success) {
            let local = try Scratch()
            let key = StageDigest(of: ["copied"])
            try local.store.steps.write(key, [1])
            try local.store.close()
            try FullDisk.withSmallDisk(of: "ramfs") { disk in
                try run("/bin/cp", "-a", local.store.root.string, disk.appending("copy").string)
                for root in [disk.appending("copy"), disk.appending("new")] {
                    let (one, other) = (try Store(root: root), try Store(root: root))
                    #expect(one.steps.read(key) == (root.lastComponent == "copy" ? [1] : nil))
                    try other.steps.write(key, [2])
                    #expect(one.steps.read(key) == [2])
                    #expect(try StoreCleaner(one, owners: []) { _ in [] }.clean(CleaningRequest()) != nil)
                    #expect(try local.names(root.appending("index")) == ["index.db", "index.db-journal"])
                }
            }
        }
    }

    @Test(Privilege.trait) func `belongs to the owner of the store, also if root creates it`() throws {
        try run("/bin/chown", "1234:99", scratch.store.root.string)
        try scratch.store.steps.write(Self.keys[0], [1])
        #expect(try run("/usr/bin/find", scratch["store/index"].string, "!", "-uid", "1234") == "")
    }
}
