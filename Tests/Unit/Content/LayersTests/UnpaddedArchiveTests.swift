// Archives that end early: inside the padding of their last file they are whole, anywhere else they are cut short.
import Digests
import Layers
import Testing

@Suite(Privilege.trait) struct `Archives without final padding` {
    /// The last file's data begins at this offset.
    private static let start = 3 * TarBytes.blockBytes

    private func archive(lastSize size: Int) -> (bytes: [UInt8], data: [UInt8]) {
        let data = (0..<size).map { UInt8(truncatingIfNeeded: $0 % 3) }
        let bytes = TarBytes.of {
            $0.add("first", data: [1])
            $0.add("last", data: data)
        }
        return (bytes, data)
    }

    @Test(arguments: [1, 510, 513, 300_000], [0, 1])
    func `are read, and hashed as they are`(_ size: Int, _ padding: Int) throws {
        let scratch = try Scratch()
        let (whole, data) = archive(lastSize: size)
        let bytes = Array(whole.prefix(Self.start + size + padding))
        let layer = try scratch.extract(bytes, into: "out")
        #expect(layer.diffID == BlobDigest(of: bytes))
        #expect(layer.byteCount == Int64(bytes.count))
        #expect(try scratch.read("out/last") == data)
    }

    @Test func `may end in an entry whose data is skipped`() throws {
        let scratch = try Scratch()
        let whole = TarBytes.of { $0.add(".wh.gone", data: [1, 2, 3]) }
        #expect(try scratch.extract(Array(whole.prefix(TarBytes.blockBytes + 3)), into: "out").entryCount == 1)
    }

    /// From inside the last header to one byte before the end of the data.
    @Test(arguments: [-511, -1, 0, 1, 511, 512, 599])
    func `are not those that lack a part of a header or of a file`(_ kept: Int) throws {
        let scratch = try Scratch()
        let bytes = Array(archive(lastSize: 600).bytes.prefix(Self.start + kept))
        let error = #expect(throws: LayerError.self) { try scratch.extract(bytes, into: "out") }
        #expect(error?.description.contains("Truncated") == true, "\(error as Any)")
        #expect(try scratch.status("out") == nil)
    }
}
