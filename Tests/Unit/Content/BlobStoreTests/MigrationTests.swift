// A store's version, and the migration of the stores that had none.
import Digests
import Foundation
import Layers
import Linux
import Synchronization
import SystemPackage
import TestSupport
import Testing

@testable import BlobStore

@Suite struct `The migration of a store` {
    private static let digest = BlobDigest(of: [1])

    private let scratch: Scratch
    private var root: FilePath { scratch.store.root }

    init() throws { scratch = try Scratch() }

    /// Ends the scratch store's process, and opens the store as one without a version.
    @discardableResult
    private func migrated(as form: LayerForm = .unpacked) throws -> Store {
        try? scratch.store.close()
        try Disk.remove(root.appending(StoreVersion.fileName))
        let store = try Store(root: root, layers: form) { [log = scratch.log] line in
            log.lines.withLock { $0.append(line) }
        }
        try store.close()
        return try Store(root: root, layers: form)
    }

    /// Migrates twice, since a killed migration begins again.
    private func migratedTwice() throws -> Store {
        try migrated().close()
        return try migrated()
    }

    private func write(_ text: String, kind: String, version: Int, to name: String) throws {
        let record = SealedRecord(kind: kind, version: version, bytesMax: 4_096) { _ in }
        try scratch.write("store/" + name, String(decoding: record.sealed(Array(text.utf8)), as: UTF8.self))
    }

    // MARK: Versions

    @Test func `is silent for a new and a current store, and logs one line for an older one`() throws {
        #expect(try scratch.text(root.appending("store-version")) == "2\n")
        #expect(scratch.log.lines.withLock { $0 } == [])
        try migrated()
        #expect(scratch.log.lines.withLock { $0 } == ["migrating the store \(root) from version 0 to 2"])
        #expect(try scratch.text(root.appending("store-version")) == "2\n")
    }

    @Test(arguments: [
        ("3\n", "has version 3"), ("", "holds no version"), ("0\n", "holds no version"), ("one", "holds no version"),
        (String(repeating: "1", count: 99), "has 99 bytes"),
    ])
    func `refuses a version that it does not know, and writes nothing`(text: String, reason: String) throws {
        try scratch.write("other/store-version", text)
        let error = #expect(throws: HostProblem.self) { try Store(root: scratch["other"]) }
        #expect(error?.cause.contains(reason) == true, "\(String(describing: error))")
        #expect(try scratch.names(scratch["other"]) == ["store-version"])
    }

    @Test func `is refused while an older process has a work area, but not after its death`() throws {
        var older: Store? = try Store(root: root)
        let area = try #require(older?.work.path)
        let error = #expect(throws: HostProblem.self) { try migrated() }
        #expect(error?.cause.contains(area.string) == true)
        #expect(try StoreVersion.check(root) == 0)
        older = nil
        #expect(try migrated().reapDead().map(\.path) == [area])
    }

    // MARK: The registry

    @Test func `keeps only what was pushed in the repos that can be projects`() throws {
        func manifest(_ text: String) throws -> String {
            try scratch.store.blobs.write { try $0.append(Array(text.utf8)) }
            return BlobDigest(of: Array(text.utf8)).hex
        }
        let (base, secret, fetched) = (BlobDigest(of: [1]).hex, BlobDigest(of: [2]).hex, BlobDigest(of: [3]).hex)
        let child = try manifest(#"{"layers":["sha256:\#(base)","sha256:\#(fetched)"]}"#)
        let index = try manifest(#"{"manifests":["sha256:\#(child)"]}"#)
        let local = try manifest(#"{"layers":["sha256:\#(base)","sha256:\#(secret)"]}"#)
        let kept = [
            "shop/_manifests/\(index)", "shop/_manifests/\(child)", "shop/_fetched/\(child)", "shop/_blobs/\(base)",
            "shop/_fetched/\(fetched)", "shop/api/_fetched/\(secret)",
        ]
        let gone = [
            "shop/_manifests/\(local)", "shop/_blobs/\(secret)", "shop/_packed/\(base)", "shop/_layers/\(secret)",
            "cart/_manifests/\(local)", "cart/_fetched/\(local)", "cart/_fetched/\(secret)", "cart/_seen/tag",
        ]
        for name in kept + gone {
            let file = URL(filePath: root.appending("registry/" + name).string)
            try FileManager.default.createDirectory(
                at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data("sha256:\(local)".utf8).write(to: file)
        }
        _ = try migratedTwice()
        #expect(
            (kept + gone + ["cart/_manifests"]).filter { Disk.status(root.appending("registry/" + $0)) != nil } == kept)
    }

    // MARK: Records

    @Test func `gives steps a line of details, and keeps their last use`() throws {
        let keys = [StageDigest(of: ["a"]), StageDigest(of: ["b"])]
        try write("empty any", kind: "step", version: 1, to: "steps/" + keys[0].hex)
        try write("details created 7\nempty any", kind: "step", version: 1, to: "steps/" + keys[1].hex)
        try run("/usr/bin/touch", "-d", "@5", root.appending("steps/" + keys[0].hex).string)
        let store = try migratedTwice()
        #expect(try IndexedItems(store.index).find(ItemName(.step, keys[0].hex))?.lastUse == 5)
        #expect(store.steps.read(keys[0]) == Array("details\nempty any".utf8))
        #expect(store.steps.read(keys[1]) == Array("details created 7\nempty any".utf8))
    }

    @Test func `moves the records that were files into the index, without the damaged ones`() throws {
        let (key, other) = (Self.digest, BlobDigest(of: [2]))
        let sealed: [BoundedRecords.Kind: String] = [
            .imageTimes: "image-time", .pushedLayers: "pushed-layer", .loadedBlobs: "loaded-blob",
            .similarTrees: "similar", .verifiedBlobs: "verified-blob",
        ]
        for (kind, header) in sealed {
            try write("text", kind: header, version: 1, to: "\(kind.rawValue)/4b/\(key.hex)")
            try scratch.write("store/\(kind.rawValue)/db/\(other.hex)", "torn")
        }
        for name in ["mesh-durations/" + key.hex, "durations/shop"] { try scratch.write("store/" + name, "text") }
        try scratch.write("store/mesh-fingerprints/" + other.hex, String(repeating: "torn", count: 10))
        let text = Array("text".utf8)
        try Disk.write(BlobDigest(of: text).rawBytes + text, to: root.appending("mesh-fingerprints/" + key.hex))
        let store = try migratedTwice()
        for kind in BoundedRecords.Kind.allCases {
            let keys = [kind == .durations ? BlobDigest(of: Array("shop".utf8)) : key, other]
            #expect(keys.map(store.records(kind).text) == ["text", nil], "\(kind)")
        }
        #expect(try scratch.stored() == [])
    }

    @Test func `takes the sign from the size of a zstd blob`() throws {
        let text = "origin built\ntimes -5\nbytes 9\nboot synced\nblob \(Self.digest) -7 zstd-3-1\n"
        try write(text, kind: "layer", version: 2, to: "layers/\(Self.digest.hex)/layer")
        let record = try migratedTwice().layers.readRecord(of: Self.digest)
        #expect(record?.blobs == [CompressedBlob(digest: Self.digest, byteCount: 7, compressor: "zstd-3-1")])
        #expect(record?.times == .fixed(-5))
    }

    @Test func `drops the first release's labels from stages, and leaves other tags alone`() throws {
        _ = try scratch.store.tags.create("stage", of: "shop", Array("manifest m\ncommit c\ncontent d\nlayer l".utf8))
        _ = try scratch.store.tags.create("other", of: "shop", Array("commit c\n".utf8))
        let tags = try migratedTwice().tags
        #expect(try tags.read("stage", of: "shop") == Array("manifest m\nlayer l".utf8))
        #expect(try tags.read("other", of: "shop") == Array("commit c\n".utf8))
    }

    @Test func `keeps the first time of a Docker build's image that was not rejected`() throws {
        for tag in ["ab-1", "ab-1-rejected", "ab-2", "ab-3"] {
            _ = try scratch.store.tags.create(tag, of: "docker_build", Array("manifest m\nlayer x\nlayer y".utf8))
        }
        let store = try migratedTwice()
        let times = ["ab x y", "ab y", "ab x"].map {
            store.records(.imageTimes).text(for: BlobDigest(of: Array($0.utf8)))
        }
        #expect(times == ["2 m", "2 m", nil])
        #expect(try store.tags.projects() == [])
    }

    @Test(arguments: [
        ("tag", "text", "", true), ("", "text", "", false), ("tag", "\\037\\213\\010", "", false),
        ("tag", "\\037\\213\\010", "\0decoded", true),
    ])
    func `keeps the downloads that have an ETag and were decoded`(
        tag: String, content: String, note: String, isKept: Bool
    ) throws {
        let directory = "downloads/" + BlobDigest(of: Array("url".utf8)).hex
        let text = "boot\0\(Self.digest)\0name\0\0\(tag)\0stamp" + note
        try write(text, kind: "download", version: 1, to: directory + "/record")
        try run("/bin/sh", "-c", "printf '\(content)1234' > $0", "\(root)/\(directory)/\(Self.digest.hex)")
        let found = StoredDownload(of: "url", in: try migratedTwice()).take(as: scratch["taken"])
        #expect(found?.notes == (isKept ? ["name", "", "tag", "stamp"] : nil))
    }

    // MARK: Layers

    private static let baseScript = "mkdir d e && echo 1 | tee d/kept d/gone d/edited e/x d.x file"
    private static let deltaScript = "mkdir d file && echo 2 | tee d/edited e && mknod d/gone c 0 0"
    private static let wholeScript = "mkdir d file && echo 1 | tee d/kept d.x && echo 2 | tee d/edited e"

    private func fill(_ directory: FilePath, _ script: String) throws {
        try run("/bin/sh", "-ec", "mkdir -p $0; cd $0; \(script); find . -exec touch -hd @5 {} +", directory.string)
    }

    private func adopt(_ script: String) throws -> BlobDigest {
        let folder = scratch.store.work.temporaryPath("test")
        try fill(folder.appending("fs"), script)
        let summary = try LayerWriter(times: .kept).summarize(folder.appending("fs"))
        try scratch.store.layers.adopt(folder, summary)
        return summary.diffID
    }

    /// Stores a layer as 0.3.0 did. `more` adds files to it and to its base.
    private func addDelta(more: String = "") throws -> (base: BlobDigest, layer: BlobDigest, blob: CompressedBlob) {
        let base = try adopt(Self.baseScript + more)
        let layer = try adopt(Self.wholeScript + more)
        let blob = try scratch.store.layers.compressed(layer, cores: 1)
        try TreeRemoval.remove(scratch.store.layers.files(of: layer))
        try fill(scratch.store.layers.folder(of: layer).appending("delta"), Self.deltaScript)
        try write("\(base.hex)\0d/gone\0file", kind: "delta", version: 1, to: "layers/\(layer.hex)/base")
        return (base, layer, blob)
    }

    @Test(Privilege.trait, arguments: [false, true])
    func `makes a delta layer whole, and a large one a list`(isLarge: Bool) throws {
        let (base, layer, blob) = try addDelta(more: isLarge ? "; seq 300000 > large" : "")
        let layers = try migratedTwice().layers
        #expect(try scratch.names(layers.path) == [base.hex, layer.hex].sorted())
        #expect((ListedLayer(layer, in: layers) != nil) == isLarge)
        #expect(layers.record(of: layer)?.blobs == [blob])
        for diffID in [layer, base] {
            let files = try layers.checkedPath(diffID)
            #expect(try LayerWriter(times: .kept).summarize(files).diffID == diffID)
            #expect(Disk.status(files.appending("d/kept"))?.st_nlink == 1)
        }
    }

    @Test(Privilege.trait) func `drops a delta layer whose base is damaged`() throws {
        let (base, layer, _) = try addDelta()
        try scratch.write("store/layers/\(base.hex)/fs/d/kept", "")
        #expect(try scratch.names(migrated().layers.path) == [base.hex])
        #expect(scratch.log.lines.withLock { $0.last }?.hasPrefix("the layer \(layer) can't be migrated") == true)
    }

    @Test(Privilege.trait) func `keeps a delta layer while the disk is too full to convert it`() async {
        await #expect(processExitsWith: .success) { try `The migration of a store`().migrateOnFullDisk() }
    }

    private func migrateOnFullDisk() throws {
        let layer = try addDelta(more: "; seq 300000 > large").layer
        try scratch.store.close()
        try Disk.remove(root.appending(StoreVersion.fileName))
        let rescued = scratch["rescued"]
        try FullDisk.withSmallDisk { disk in
            let small = disk.appending("store")
            try run("/bin/cp", "-a", root.string, small.string)
            let problem = #expect(throws: HostProblem.self) { try Store(root: small) }
            #expect(problem?.cause.hasSuffix("must be migrated, but its disk is full") == true)
            try run("/bin/cp", "-a", small.string, rescued.string)
        }
        let files = try Store(root: rescued).layers.checkedPath(layer)
        #expect(try LayerWriter(times: .kept).summarize(files).diffID == layer)
    }

    @Test(Privilege.trait) func `leaves delta layers to a process that may unpack layers`() throws {
        let layer = try addDelta().layer
        #expect(throws: HostProblem.self) { try migrated(as: .packed) }
        #expect(try StoreVersion.check(root) == 0)
        #expect(try migrated().layers.contains(layer))
    }

    @Test(Privilege.trait, arguments: [(4_000_000_000, true), (5, false)])
    func `writes the time of an empty mark into it`(time: Int, covers: Bool) throws {
        let layer = try adopt("echo 1 > file")
        let folder = scratch.store.layers.folder(of: layer)
        try run("/bin/sh", "-c", ": > $0; touch -d @\(time) $0", folder.appending("exact").string)
        _ = try migratedTwice()
        #expect(try scratch.text(folder.appending("exact")) == "\(time) 0")
        #expect(LayerMark(in: folder).covers(folder.appending("fs")) == covers)
    }
}
