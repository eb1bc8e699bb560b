// Layers that are kept as blobs, also in a store that another process unpacks layers in.
import Digests
import Layers
import SystemPackage
import Testing

@testable import BlobStore

@Suite(Privilege.trait) struct `Packed layers` {
    private let scratch: Scratch
    /// The same directory as `scratch.store`.
    private let thin: Store

    init() throws {
        scratch = try Scratch()
        thin = try Store(root: scratch.store.root, layers: .packed)
    }

    /// The blob of a new layer, which itself is not in the store.
    private func blob(
        _ files: [String: String], removed: [String] = [], opaque: [String] = [],
        then change: (FilePath) throws -> Void = { _ in }
    ) throws -> (summary: LayerSummary, blob: CompressedBlob) {
        let name = "upper-\(UInt64.random(in: .min ... .max))"
        _ = try scratch.makeUpper(name, files, removed: removed, opaque: opaque)
        try change(scratch[name])
        return try #require(try scratch.store.layers.compress(scratch[name], times: .kept, cores: 1))
    }

    @Test func `are there while their blob is, and have no files`() throws {
        let (layer, blob) = try blob(["dir/file": "x"], removed: ["gone"])
        try thin.layers.add(blob.digest, expecting: layer.diffID)
        #expect(thin.layers.contains(layer.diffID, as: blob.digest))
        #expect(thin.layers.contains(layer.diffID, seenIn: thin.layers.boot))
        #expect(thin.layers.record(of: layer.diffID)?.byteCount == layer.byteCount)
        #expect(try thin.layers.compressed(layer.diffID, cores: 1).digest == blob.digest)
        #expect(throws: StoreError.absentLayer(layer.diffID)) { try thin.layers.path(layer.diffID) }
        try Disk.remove(thin.root.appending("blobs/sha256").appending(blob.digest.hex))
        #expect(!thin.layers.contains(layer.diffID))
    }

    @Test func `are refused when the blob holds another layer`() throws {
        let (one, other) = (try blob(["f": "1"]), try blob(["f": "2"]))
        for _ in ["absent", "present"] {
            #expect(throws: LayerError.self) { try thin.layers.add(other.blob.digest, expecting: one.summary.diffID) }
            #expect(!thin.layers.contains(one.summary.diffID, as: other.blob.digest))
            try thin.layers.add(one.blob.digest, expecting: one.summary.diffID)
        }
    }

    @Test func `are absent for a process that mounts, and its files stay`() throws {
        let (layer, blob) = try blob(["f": "1"])
        try thin.layers.add(blob.digest, expecting: layer.diffID)
        #expect(!scratch.store.layers.contains(layer.diffID))
        #expect(!scratch.store.layers.contains(layer.diffID, seenIn: thin.layers.boot))
        try scratch.store.layers.add(blob.digest, expecting: layer.diffID)
        try thin.layers.add(blob.digest, expecting: layer.diffID)
        #expect(try scratch.text(scratch.store.layers.path(layer.diffID).appending("f")) == "1")
    }

    @Test func `keep their blobs from garbage collection`() throws {
        let (layer, blob) = try blob(["f": "1"])
        try thin.layers.add(blob.digest, expecting: layer.diffID)
        let item = StoredItem(.layer(layer.diffID), byteCount: 0, lastUse: 0)
        #expect(try ItemProbe(store: scratch.store) { _ in nil }.needs(of: item) == [.blob(blob.digest)])
    }

    @Test func `differ as their files do`() throws {
        let common = ["same": "s", "dir/file": "d", "hidden/file": "h"]
        let one = try blob(
            common.merging(["word": "shop", "size": "1", "only/deep/file": ""]) { $1 }, removed: ["gone"]
        ) { try run("/bin/ln", "\($0)/same", "\($0)/twin") }
        let other = try blob(
            common.merging(["word": "ship", "size": "12", "gone": "back", "twin": "s"]) { $1 }, opaque: ["hidden"]
        ) { try run("/bin/chown", "7:8", "\($0)/dir") }
        for (layer, blob) in [one, other] { try thin.layers.add(blob.digest, expecting: layer.diffID) }
        #expect(
            try thin.layers.differences(of: one.summary.diffID, other.summary.diffID).first == [
                FileDifference(#""dir/""#, .owner("0:0", "7:8")), FileDifference(#""gone""#, .kind),
                FileDifference(#""hidden/""#, .hidesLower), FileDifference(#""only""#, .onlyFirst),
                FileDifference(#""size""#, .size(1, 2)), FileDifference(#""word""#, .digest),
            ])
    }
}
