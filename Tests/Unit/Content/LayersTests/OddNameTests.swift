// Names in pax records, wherever the reads of an archive end. Tests/EndToEnd/caching/odd_names.py has random trees.
import Digests
import SystemPackage
import Testing

@testable import Layers

@Suite(Privilege.trait) struct `Names that are not ASCII` {
    private static let names = ["e\u{301}", "\u{e9}", "\u{e0041}"].map { Array($0.utf8) } + [[0xff]]

    private static let archive = TarBytes.of { tar in
        for name in names {
            tar.addPax([("path", Array("./".utf8) + name), ("SCHILY.xattr.user.plain", name)])
            tar.add("short", data: name)
        }
    }

    @Test(arguments: [1, 511, 520, 4096]) func `are read in pieces of any size`(size: Int) throws {
        let whole = ByteSource(Self.archive)
        let pieces = unsafe ByteSource { try unsafe whole.read(.init(rebasing: $0.prefix(size))) }
        let reader = try TarReader(pieces, limits: .standard)
        for name in Self.names { #expect(try reader.next()?.path == Array("./".utf8) + name) }
        #expect(try reader.next() == nil)
    }

    @Test func `are packed into the bytes that 30c0890b wrote`() throws {
        let scratch = try Scratch()
        try scratch.extract(Self.archive, into: "tree")
        let summary = try LayerWriter(times: .kept).summarize(scratch["tree"])
        #expect(summary.diffID.hex == "cf62211e24d48b3332bc5c15cb0a979ea6219fd0b8fcf3b3705be3b738ac5af9")
    }

    @Test(arguments: ["user.a=b", "user.a%3Db", "user.e\u{301} ="])
    func `of attributes come back`(name: String) throws {
        let scratch = try Scratch()
        try scratch.makeDirectory("tree/inner")
        try scratch.setAttribute("tree/inner", name, [0, 0xff])
        var bytes: [UInt8] = []
        _ = try unsafe LayerWriter(times: .kept).write(scratch["tree"]) { unsafe bytes.append(contentsOf: $0) }
        try scratch.extract(bytes, into: "back")
        let found = try Directory(scratch["back/inner"]).file().carriedAttributes()
        #expect(found == [ExtendedAttribute(name: Array(name.utf8), value: [0, 0xff])])
    }
}
