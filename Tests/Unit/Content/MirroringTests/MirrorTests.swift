// A tree that is mirrored equals its source, only what differs is sent, and a bad sender changes nothing.
import Digests
import Foundation
import Layers
import Linux
import SystemPackage
import TestSupport
import Testing
import Wire

@testable import Mirroring

@Suite(.tags(.io), .enabled(if: geteuid() == 0, "needs root")) final class `A mirror` {
    private let folder = TemporaryPath.unique()

    init() throws { try shell("mkdir -p \(folder)/source \(folder)/target \(folder)/other", in: "/") }

    deinit { try? FileManager.default.removeItem(atPath: folder) }

    @discardableResult
    private func shell(_ script: String, in place: String = "source") throws -> String {
        let (process, output) = (Process(), Pipe())
        process.executableURL = URL(filePath: "/bin/sh")
        process.arguments = ["-ec", "cd \(place == "/" ? place : folder + "/" + place); \(script)"]
        process.standardOutput = output
        try process.run()
        let text = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        process.waitUntilExit()
        #expect(process.terminationStatus == 0, "\(script)")
        return text
    }

    private func directory(_ name: String) throws -> Directory { try Directory(FilePath(folder).appending(name)) }

    private func scan(_ name: String) throws -> TreeListing {
        try TreeScan.run(directory(name), known: ContentIndex()).0
    }

    /// What other programs see of a tree.
    private func facts(_ place: String) throws -> String {
        try shell(
            "find . -printf '%p %y %m %U:%G %T@ %l' \\( -type f -printf ' %n ' -exec cksum {} \\; -o -printf '\\n' \\) | sort",
            in: place)
    }

    private func update() throws -> (update: TreeUpdate, contents: [UInt8]) {
        try shell("rm -rf ../staging; mkdir ../staging")
        let listing = try TreeListing(encoded: scan("source").encoded)
        let update = TreeUpdate(to: listing, from: try scan("target"), staging: try directory("staging"))
        try update.reuseFiles(ofTarget: directory("target"))
        let reader = try ContentReader(listing, at: directory("source"), request: update.request)
        var contents: [UInt8] = []
        while let piece = try reader.next() { contents += piece }
        return (update, contents)
    }

    /// Gives the number of bytes of content that were sent.
    @discardableResult
    private func mirror() throws -> Int {
        let (update, contents) = try update()
        for start in stride(from: 0, to: contents.count, by: 4_099) {
            try update.take(contents[start...].prefix(4_099))
        }
        var index = ContentIndex()
        try update.apply(to: directory("target"), index: &index)
        #expect(try facts("target") == facts("source"))
        #expect(try scan("target").digest == scan("source").digest)
        return contents.count
    }

    private static let tree = """
        mkdir -p a/b empty; echo one > a/one; echo two > a/b/two; : > a/none; head -c 700000 /dev/urandom > large
        ln a/one a/b/again; ln -s /etc link; ln -s missing a/dangling; mkfifo pipe; mknod null c 1 3; echo x > .wh.name
        echo y > "$(printf 'odd\\377')"; chown 7:8 a/b/two empty; chown -h 9:9 link; chmod 4751 a/b/two; chmod 3770 empty
        chmod 0750 .; touch -d @-5.25 a/none; touch -h -d @1000.123456789 link a
        """

    @Test func `keeps owners, modes, times, links and attributes`() throws {
        try shell(Self.tree)
        let attribute = ExtendedAttribute(name: Array("user.origin".utf8), value: [1, 2])
        try directory("source").openFile(Array("large".utf8)).set(attribute)
        #expect(try mirror() == 700_012)
        #expect(try directory("target").openFile(Array("large".utf8)).carriedAttributes() == [attribute])
        try directory("source").openFile(Array("large".utf8)).removeAttribute(attribute.name)
        #expect(try mirror() == 0)
        #expect(try directory("target").openFile(Array("large".utf8)).carriedAttributes() == [])
    }

    @Test(arguments: [
        ("true", 0), ("chmod 600 large; chown 3 large; touch large", 0), ("rm -r a pipe link", 0),
        ("cp -p a/b/two t; echo TWO > a/b/two; touch -r t a/b/two; rm t", 4), ("rm -r a; echo file > a", 5),
        ("rm link; mkdir link; echo in > link/passwd", 3), ("rm a/b/again", 0), ("ln large a/large", 0),
        ("rm a/one; echo one > a/one", 0), ("mv a moved", 0),
    ])
    func `sends only the contents that changed`(edit: String, bytes: Int) throws {
        try shell(Self.tree)
        try mirror()
        try shell(edit)
        #expect(try mirror() == bytes)
    }

    @Test func `is untouched by content that is wrong, short or long`() throws {
        try shell("echo old > file", in: "target")
        try shell("echo new > file")
        let before = try facts("target")
        for text in ["bad\n", "ne", "new\n!"] {
            let update = try update().update
            #expect(throws: MirrorError.self) {
                var index = ContentIndex()
                try update.take(Array(text.utf8)[...])
                try update.apply(to: directory("target"), index: &index)
            }
        }
        #expect(try facts("target") == before)
    }

    private func packed(beside others: [ContentPack] = []) throws -> (pack: ContentPack, bytes: [UInt8]) {
        let listing = try scan("source")
        let (pack, request) = ContentPack.rest(of: listing, beside: others)
        let reader = try ContentReader(listing, at: directory("source"), request: request)
        var bytes: [UInt8] = []
        while let piece = try reader.next() { bytes += piece }
        #expect(pack.byteCount == Int64(bytes.count))
        return (pack, bytes)
    }

    @Test(arguments: [false, true]) func `is made from packs that have each content once`(isReversed: Bool) throws {
        try shell(Self.tree + "; cp large twin")
        let old = try packed()
        try shell("echo TWO > a/b/two; cp a/b/two a/copy; mv large moved")
        let new = try packed(beside: [old.pack])
        #expect(old.bytes.count == 700_012 && new.bytes.count == 4)
        let update = try self.update().update
        for (pack, bytes) in isReversed ? [new, old] : [old, new] {
            #expect(update.wants(anyOf: pack) && !update.isComplete)
            try update.take(pack, from: ByteSource(bytes))
            #expect(!update.wants(anyOf: pack))
        }
        var index = ContentIndex()
        try update.apply(to: directory("target"), index: &index)
        #expect(try facts("target") == facts("source"))
    }

    @Test(arguments: ["bad\n", "ne", ""]) func `refuses a pack that is wrong or short`(text: String) throws {
        try shell("echo new > file")
        let (pack, update) = (try packed().pack, try self.update().update)
        #expect(throws: MirrorError.self) { try update.take(pack, from: ByteSource(Array(text.utf8))) }
    }

    @Test(arguments: [("rm a", true), ("rm a b", false), ("rm c", false)])
    func `keeps a pack while it uses more than half`(edit: String, isKept: Bool) throws {
        try shell("echo 1 > a; echo 2 > b; echo 333 > c")
        let pack = try packed().pack
        try shell(edit)
        let listing = try scan("source")
        #expect(ContentPack.areMostlyUsed([pack, pack], by: listing) == [isKept, false])
    }

    @Test func `reads the index of a pack only when it is whole`() throws {
        func decoded(_ bytes: ArraySlice<UInt8>) -> ContentPack? {
            var reader = ByteReader(bytes, varints: .canonical)
            return try? ContentPack(from: &reader)
        }
        try shell(Self.tree)
        let pack = try packed().pack
        var bytes: [UInt8] = []
        pack.write(to: &bytes)
        #expect(decoded(bytes[...]) == pack)
        for count in bytes.indices { #expect(decoded(bytes[..<count]) == nil) }
    }

    @Test func `reads a file again that was rewritten with its size and time`() throws {
        try shell("echo one > file; touch -d @1 file; sleep 0.02")
        let path = FilePath(folder).appending("index")
        let (first, index) = try TreeScan.run(directory("source"), known: ContentIndex())
        try index.write(to: path)
        let status = try #require(try directory("source").status(of: Array("file".utf8)))
        #expect(ContentIndex(at: path).record(of: status) != nil)
        try shell("echo two > file; touch -d @1 file")
        let second = try TreeScan.run(directory("source"), known: ContentIndex(at: path)).0
        #expect(try second.digest != first.digest && second.digest == scan("source").digest)
    }

    private static func entry(_ name: String, in parent: Int = 0, _ kind: TreeListing.Kind) -> TreeListing.Entry {
        TreeListing.Entry(
            parent: parent, name: Array(name.utf8), kind: kind, permissions: 0o644, owner: 0, group: 0,
            modified: FileTime(seconds: 0))
    }

    @Test func `refuses a listing that leads out of the tree`() throws {
        let (root, link) = (Self.entry("", .directory), Self.entry("link", .symbolicLink(Array("/etc".utf8))))
        let listings =
            ["..", ".", "", "a/b", "/etc", "a\0b"].map { [root, Self.entry($0, .fifo)] } + [
                [], [link], [root, link, Self.entry("passwd", in: 1, .fifo)], [root, Self.entry("a", .hardLink(0))],
                [root, Self.entry("a", .hardLink(1))], [root, Self.entry("a", in: 1, .directory)],
            ]
        for entries in listings {
            #expect(throws: MirrorError.self) { try TreeListing(encoded: TreeListing(entries: entries).encoded) }
        }
    }

    @Test func `reads or refuses a listing with any one byte changed`() throws {
        try shell(Self.tree)
        let bytes = try scan("source").encoded
        for (place, value) in bytes.indices.flatMap({ [($0, UInt8(0)), ($0, UInt8(255))] }) where bytes[place] != value
        {
            var changed = bytes
            changed[place] = value
            guard let listing = try? TreeListing(encoded: changed) else { continue }
            #expect(listing.encoded != bytes)
        }
    }
}
