// Mirrors of contexts and stored downloads: who shares them, and what failures and eviction do to them.
import Digests
import Foundation
import SystemPackage
import Testing

@testable import BlobStore

@Suite struct `Copies of inputs` {
    private struct Unreadable: Error {}

    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    /// A context with one large file, and `edited` with this text.
    private func open(_ text: String, group: String = "", also: [String] = []) throws -> (
        files: FilePath, hold: (any Sendable)?
    ) {
        let files = [("large", "0"), ("edited", text)] + also.map { ($0, "") }
        let entries = files.map {
            TreeManifest.Entry(path: Array($0.utf8), kind: .file, mode: 0o644, seconds: 1, content: Array($1.utf8))
        }
        let snapshot = WritableTree(TreeManifest(files: entries, times: [:], now: 1)) { indices, directory in
            try Disk.makeDirectory(directory)
            for index in indices where index < files.count {
                let bytes = index == 0 ? [UInt8](repeating: 1, count: 1 << 20) : Array(files[index].1.utf8)
                try Disk.write(bytes, to: directory.appending(files[index].0))
            }
            if text == "unreadable" { throw Unreadable() }
        }
        return try TreeMirrors(of: scratch.store.layers).open(
            snapshot, group: [group], scratch: scratch.store.work.temporaryPath("test"))
    }

    private func clean() throws {
        _ = try StoreCleaner(scratch.store, owners: []) { _ in nil }.clean(
            CleaningRequest(budget: 0), now: UnixTime.seconds + 3_600
        ) {}
    }

    @Test func `a mirror is shared by one version in one group, and evicted only when unused`() throws {
        let first = try open("one")
        #expect(try open("one").files == first.files)
        #expect(try open("one", group: "other").files != first.files)
        let later = try ["two", "three"].map { try open($0).files }
        #expect(later[0] != first.files && later[0] == later[1])
        try clean()
        #expect(try scratch.names(scratch["store/contexts"]).count == 1)
        #expect(try scratch.text(first.files.appending("edited")) == "one")
        withExtendedLifetime(first) {}
    }

    @Test func `a failed update leaves no mirror`() throws {
        for (text, also) in [("unreadable", []), ("one", ["edited"]), ("one", ["edited/below"])] {
            #expect(try scratch.text(open("one").files.appending("edited")) == "one")
            #expect(throws: (any Error).self) { try open(text, also: also) }
            #expect(try scratch.names(scratch["store/contexts"]).isEmpty)
        }
    }

    @Test(arguments: ["whole", "wrong"]) func `a download is verified, and evicted`(_ text: String) throws {
        let (stored, digest) = (
            StoredDownload(of: "http://host/file", in: scratch.store), BlobDigest(of: Array("whole".utf8))
        )
        try Disk.write(Array(text.utf8), to: scratch["file"])
        try stored.keep(scratch["file"], digest: digest, notes: [])
        #expect(stored.take(as: scratch["taken"])?.digest == digest)
        #expect(StoredDownload.isIntact(scratch["taken"], digest: digest) == (text == "whole"))
        try clean()
        #expect(try scratch.names(scratch["store/downloads"]).isEmpty)
    }
}
