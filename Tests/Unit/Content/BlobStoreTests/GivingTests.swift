// The bytes of what nodes say and send of their blobs beside messages: they never change, as other versions read them.
import BlobStore
import Digests
import Testing

@Suite struct `What is given to other nodes` {
    private static let digest = BlobDigest(of: [1])
    private static let digits = "4bf5122f344554c53bde2ebb8cd2b7e3d1600ad631c385a5d7cce23c7785459a"

    @Test func `begins a file with digest and length`() throws {
        let head = FileStream.Head(digest: Self.digest, byteCount: 0x0102_0304_0506)
        #expect(Hexadecimal.text(head.bytes) == Self.digits + "0000010203040506")
        #expect(FileStream.Head(head.bytes[...]) == head)
    }

    @Test func `names the digests of parts in lines`() {
        let bytes = PartLines.bytes(of: [Self.digest, Self.digest])
        #expect(String(decoding: bytes, as: UTF8.self) == "\(Self.digits)\n\(Self.digits)\n")
        #expect(PartLines.digest(bytes.prefix(PartLines.lineBytes)) == Self.digest)
        #expect(PartLines.digest(bytes.prefix(PartLines.lineBytes - 1)) == nil)
        #expect(PartLines.digest(bytes.dropFirst().prefix(PartLines.lineBytes)) == nil)
    }

    @Test(arguments: [
        (PartsAnswer(), "has all\n"), (PartsAnswer(nodes: ["a", "b.c"]), "has all\nnode a\nnode b.c\n"),
        (PartsAnswer(has: parts(0, 8), coming: parts(1)), "has 0101\ncoming 0200\n"),
    ])
    func `says which parts are where`(answer: PartsAnswer, text: String) {
        #expect(answer.text == text)
        #expect(PartsAnswer(text, count: 9) == answer)
    }

    /// Some of nine.
    private static func parts(_ numbers: Int...) -> PartSet {
        numbers.reduce(into: PartSet(count: 9)) { $0.insert($1) }
    }
}
