// Layers that 0.3.0 stored as differences: in use, after a crash, and under eviction.
import Digests
import Foundation
import Layers
import SystemPackage
import TestSupport
import Testing

@testable import BlobStore

@Suite(Privilege.trait) struct `A delta layer` {
    private let scratch: Scratch
    private let base: BlobDigest
    private let layer: BlobDigest
    private var layers: LayerDirectory { scratch.store.layers }

    private static let baseScript = "mkdir d e && echo 1 | tee d/kept d/gone d/edited e/x d.x file"
    private static let deltaScript = "mkdir d file && echo 2 | tee d/edited e && mknod d/gone c 0 0"

    /// A folder whose `fs` the script has filled.
    private static func folder(in store: Store, _ script: String) throws -> FilePath {
        let folder = store.work.temporaryPath("test")
        try run("/bin/sh", "-ec", "mkdir -p $0/fs; cd $0/fs; \(script); find . -exec touch -hd @5 {} +", folder.string)
        return folder
    }

    private static func adopt(_ script: String, in store: Store) throws -> BlobDigest {
        let folder = try folder(in: store, script)
        let summary = try LayerWriter(times: .kept).summarize(folder.appending("fs"))
        try store.layers.adopt(folder, summary)
        return summary.diffID
    }

    /// By a process that has ended, so that nothing is leased.
    init() throws {
        scratch = try Scratch()
        let other = try Store(root: scratch.store.root)
        base = try Self.adopt(Self.baseScript, in: other)
        let folder = try Self.folder(in: other, Self.deltaScript)
        let summary = try LayerWriter(times: .kept).summarize(
            .delta(folder.appending("fs"), over: other.layers.path(base)))
        let record = SealedRecord(kind: "delta", version: 1, bytesMax: 4_096) { _ in }
        try Disk.write(record.sealed(Array("\(base.hex)\0d/gone\0file".utf8)), to: folder.appending("base"))
        try Disk.rename(folder.appending("fs"), to: folder.appending("delta"))
        try other.layers.adopt(folder, summary)
        layer = summary.diffID
        try other.close()
    }

    @Test func `has the diff ID of its whole form, and can take that form`() throws {
        let other = try Scratch()
        #expect(
            try Self.adopt("mkdir d file && echo 1 | tee d/kept d.x && echo 2 | tee d/edited e", in: other.store)
                == layer)
        #expect(try LayerWriter(times: .kept).summarize(layers.path(layer)).diffID == layer)
        try layers.remove(base)
        #expect(layers.contains(layer))
    }

    @Test func `is mounted whole`() throws {
        #expect(try layers.lowerPaths([layer]) == [layers.files(of: layer)])
        #expect(try scratch.names(layers.files(of: layer).appending("d")) == ["edited", "kept"])
    }

    @Test(arguments: [nil, "delta/d/edited", "fs/d/kept"]) func `is verified after a reboot`(_ lost: String?) throws {
        for diffID in [base, layer] {
            if let lost { try? Data().write(to: URL(filePath: layers.folder(of: diffID).appending(lost).string)) }
            try layers.change(diffID) { $0.unsyncedIn = "earlier" }
        }
        #expect(layers.contains(layer) == (lost == nil))
    }

    @Test func `with a damaged base is not published, and both are absent afterwards`() throws {
        try Data().write(to: URL(filePath: layers.path(base).appending("d/kept").string))
        #expect(throws: StoreError.self) { try layers.compressed(layer, cores: 1) }
        #expect(!layers.contains(layer) && !layers.contains(base))
    }

    @Test func `keeps its base from eviction while it is in use`() throws {
        let cleaner = StoreCleaner(scratch.store, owners: []) { _ in nil }
        func clean() throws { _ = try cleaner.clean(CleaningRequest(budget: 0), now: UnixTime.seconds + 3_600) {} }
        let hold = try scratch.store.pins.hold(layers: [layer])
        try clean()
        #expect(layers.contains(layer) && layers.contains(base))
        _ = consume hold
        try clean()
        #expect(try scratch.names(scratch["store/layers"]).isEmpty)
    }
}
