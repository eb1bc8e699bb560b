// Layers that are stored as lists of files: their tars and mirrors, between stores, after damage, and under eviction.
import Digests
import Foundation
import Layers
import SystemPackage
import TestSupport
import Testing

@testable import BlobStore

@Suite(Privilege.trait) struct `A listed layer` {
    private let scratch: Scratch
    private var layers: LayerDirectory { scratch.store.layers }

    private static let script = """
        mkdir -p a/deep empty "é b"; seq 300000 > large; for n in $(seq 600); do echo $n > a/$n; done
        echo 1 | tee a.b a0 a/deep/x "é b/$(printf 'n%.0s' $(seq 200))" "$(printf '\\377')"; : > none; ln -s a/1 link
        chown -h 7:8 link a0 a/deep; chmod 4711 a0; chmod 2750 a/deep
        """
    private static let one = BlobDigest(of: Array("1\n".utf8))

    init() throws { scratch = try Scratch() }

    /// Gives what the directory's own tar gives.
    @discardableResult
    private func add(_ edit: String = ":", at time: Int = 5, to store: Store? = nil) throws -> BlobDigest {
        let store = store ?? scratch.store
        let upper = try upper(edit, at: time, in: store)
        let whole = try LayerWriter(times: .kept).summarize(upper)
        #expect(try ListedDirectory(upper)?.move(into: store.layers) == whole)
        return whole.diffID
    }

    private func upper(_ edit: String, at time: Int = 5, in store: Store) throws -> FilePath {
        let upper = store.work.temporaryPath("test")
        let commands = "mkdir $0; cd $0; \(Self.script)\n\(edit); find . -exec touch -hd @\(time) {} +"
        try run("/bin/sh", "-ec", commands, upper.string)
        return upper
    }

    private func mounted(_ diffID: BlobDigest) throws -> FilePath {
        let mounted = try MountedLayers([diffID], of: layers)
        #expect(try LayerWriter(times: .kept).summarize(mounted.paths[0]).diffID == diffID)
        return mounted.paths[0]
    }

    @Test func `takes over the mirror of a similar one, with every kind of change`() throws {
        let edits = [
            ":", "echo 2 > a/2; rm a/3; chmod 600 a/4; chown 9 a/5 a", "rm -r a/deep none; echo x > a/deep; mkdir none",
            "rm link; ln -s other link; rmdir empty; chmod 0 a/deep", ":",
        ]
        let all = try edits.enumerated().map { try add($1, at: 5 + $0) }
        #expect(try Set((all + all.reversed()).map(mounted)).count == 1)
    }

    @Test func `shares its contents and most of its list with another checkout`() throws {
        try add()
        let before = try scratch.stored()
        try add("echo new > a/2", at: 9)
        let added = Set(try scratch.stored()).subtracting(before).map { $0.split(separator: "/")[1] }.sorted()
        #expect(added.filter { $0 != "layers" } == ["blobs", "file-lists"])
    }

    @Test func `is found by an equal list, whose contents are not read again`() throws {
        let layer = try add()
        try Data("2\n".utf8).write(to: URL(filePath: scratch.store.blobs.path(of: Self.one).string))
        #expect(try add() == layer)
        #expect(throws: StoreError.absentLayer(layer)) { try MountedLayers([layer], of: layers) }
        _ = try mounted(add())
        #expect(try Set([layer, add(at: 6), add("chmod 600 a/1"), add("mv a/1 a/one")]).count == 4)
    }

    @Test func `gives its blob, and a directory of its own`() throws {
        let layer = try add()
        let blob = try layers.compressed(layer, cores: 2).digest
        #expect(try layers.reading(blob) { try LayerReader().diffID(of: $0) } == layer)
        #expect(try LayerWriter(times: .kept).summarize(layers.checkedPath(layer)).diffID == layer)
    }

    @Test func `gets its blob at once only while outputs ask for those of similar layers`() throws {
        func hasBlob(_ layer: BlobDigest) -> Bool { layers.record(of: layer)?.blobs.isEmpty == false }
        _ = try layers.compressed(add(), cores: 1)
        #expect(try !hasBlob(add(at: 6)))
        let second = try add("echo 2 > a/1")
        #expect(hasBlob(second))
        let other = try Scratch()
        let whole = try other.store.layers.compress(upper("echo 2 > a/1", in: other.store), times: .kept, cores: 1)
        #expect(try layers.compressed(second, cores: 1) == whole?.blob)
        #expect(try [add("echo 3 > a/1"), add("echo 4 > a/1")].map(hasBlob) == [true, false])
    }

    @Test(arguments: [
        "ln a0 hard", "mkfifo fifo", "mknod gone c 0 0", "rm -r large a", "setcap cap_kill+ep large",
        "truncate -s 80M sparse",
    ])
    func `is not made of a directory that a list can't describe, or of a small one`(_ edit: String) throws {
        let upper = try upper(edit, in: scratch.store)
        let before = try LayerWriter(times: .kept).summarize(upper)
        #expect(try ListedDirectory(upper) == nil)
        #expect(try LayerWriter(times: .kept).summarize(upper) == before)
    }

    @Test func `is checked by the store that receives it`() throws {
        let (layer, other) = (try add(), try Scratch())
        let sent = try #require(ListedLayer(layer, in: layers)).list().encoded
        let list = try #require(LayerList(encoded: sent))
        let draft = try ListedLayerDraft(list, in: other.store.layers)
        #expect(try draft.finish(expecting: layer) == nil)
        for digest in draft.missingContents {
            try other.store.blobs.write { try $0.append(scratch.store.blobs.read(digest, atMost: 4 << 20)) }
        }
        #expect(throws: LayerError.self) { try draft.finish(expecting: Self.one) }
        #expect(try draft.finish(expecting: layer)?.diffID == layer && other.store.layers.contains(layer))
    }

    @Test(arguments: ["mount", "export", "reboot"]) func `with a damaged content is absent, until its step runs again`(
        _ use: String
    ) throws {
        let layer = try add()
        try Data("2\n".utf8).write(to: URL(filePath: scratch.store.blobs.path(of: Self.one).string))
        switch use {
        case "mount": #expect(throws: StoreError.absentLayer(layer)) { try MountedLayers([layer], of: layers) }
        case "export": #expect(throws: StoreError.absentLayer(layer)) { try layers.compressed(layer, cores: 1) }
        default: try layers.change(layer) { $0.unsyncedIn = "earlier" }
        }
        #expect(!layers.contains(layer))
        _ = try mounted(add())
    }

    @Test func `gets a damaged content back from its mirror`() throws {
        let layer = try add()
        _ = try mounted(layer)
        for name in try scratch.names(scratch.store.blobs.path) {
            try Disk.overwrite(scratch.store.blobs.path.appending(name), with: [0])
        }
        #expect(
            try layers.reading(layers.compressed(layer, cores: 1).digest) { try LayerReader().diffID(of: $0) } == layer)
    }

    @Test func `leaves the mirror to a layer with the same paths and mostly other bytes`() throws {
        let pair = try [1, 2].map { try add("seq \($0) 1500000 > large") }
        let mirrors = try (pair + pair).map(mounted)
        #expect(mirrors[0] != mirrors[1] && mirrors[..<2] == mirrors[2...])
    }

    @Test func `is not made of a damaged content`() throws {
        try add()
        try Data("2\n".utf8).write(to: URL(filePath: scratch.store.blobs.path(of: Self.one).string))
        _ = try mounted(add(at: 6))
    }

    private func clean() throws {
        let cleaner = StoreCleaner(scratch.store, owners: []) { _ in nil }
        _ = try cleaner.clean(CleaningRequest(budget: 0), now: UnixTime.seconds + 3_600) {}
    }

    @Test func `keeps its contents from eviction while it is in use, and no others`() throws {
        let other = try Store(root: scratch.store.root)
        let (kept, gone) = (try add(to: other), try add("echo new > a/2", to: other))
        try other.close()
        let hold = try scratch.store.pins.hold(layers: [kept])
        try clean()
        #expect(!layers.contains(gone) && !scratch.store.blobs.contains(BlobDigest(of: Array("new\n".utf8))))
        #expect(try ListedLayer(kept, in: layers)?.digest(times: .kept) {} == kept)
        _ = consume hold
        try clean()
        let left = try scratch.stored()
        #expect(left == [])
    }

    @Test func `keeps its contents although the index has wrong counts of referrers`() throws {
        let layer = try add()
        try clean()
        try scratch.store.execute("UPDATE items SET referrers = 0")
        try clean()
        #expect(try ListedLayer(layer, in: layers)?.digest(times: .kept) {} == layer)
    }

    @Test func `keeps its contents when it is drafted after a cleaner has made its plan`() throws {
        let other = try Store(root: scratch.store.root)
        let layer = try add(to: other)
        try other.close()
        let entries = try #require(ListedLayer(layer, in: layers)).list().entries
        let moved = try #require(LayerList(entries.filter { $0.depth == 0 && $0.content != nil }))
        var kept: [Any] = []
        let cleaner = StoreCleaner(scratch.store, owners: []) { _ in nil }
        _ = try cleaner.clean(CleaningRequest(budget: 0), now: UnixTime.seconds + 3_600) {
            if kept.isEmpty, try scratch.store.hasMeasured(3) { kept = [try ListedLayerDraft(moved, in: layers)] }
        }
        #expect(try !layers.contains(layer) && (kept[0] as? ListedLayerDraft)?.finish(expecting: nil) != nil)
    }
}
