// Compressed layers: the same bytes on any number of threads, readable by gzip and zstd.
import CISAL
import Digests
import Foundation
import Images
import SystemPackage
import TestSupport
import Testing

@testable import Layers

@Suite struct `Compressed chunks` {
    private func compress(_ bytes: [UInt8], as setting: CompressionSetting = .standard, cores: Int, pieces: Int) throws
        -> [UInt8]
    {
        var output: [UInt8] = []
        let gzip = unsafe ChunkStream(setting, cores: cores) { unsafe output.append(contentsOf: $0) }
        var rest = bytes[...]
        while !rest.isEmpty {
            try unsafe Array(rest.prefix(pieces)).withUnsafeBytes { try unsafe gzip.append($0) }
            rest = rest.dropFirst(pieces)
        }
        let stream = try gzip.finish()
        #expect(stream.blobByteCount == Int64(output.count))
        #expect(stream.blob == BlobDigest(of: output))
        #expect(stream.contentByteCount == Int64(bytes.count))
        #expect(stream.content == BlobDigest(of: bytes))
        return output
    }

    /// Half text, half noise: stored and compressed blocks.
    private func sample(_ count: Int) -> [UInt8] {
        var state: UInt64 = 88_172_645_463_325_252
        return (0..<count).map { index in
            state ^= state << 13
            state ^= state >> 7
            state ^= state << 17
            return (index >> 18) & 1 == 0 ? UInt8(truncatingIfNeeded: state) : UInt8(index & 31)
        }
    }

    @Test(.tags(.slow), arguments: [0, 1, 1 << 20, (1 << 20) + 1, 9 << 19])
    func `any number of threads gives the same bytes`(_ count: Int) throws {
        let bytes = sample(count)
        let one = try compress(bytes, cores: 1, pieces: 1 << 20)
        for (cores, pieces) in [(2, 4096 * 3), (4, 1 << 22), (16, 700_001)] {
            #expect(try compress(bytes, cores: cores, pieces: pieces) == one)
        }
        let scratch = try Scratch()
        try scratch.write("layer.gz", one)
        try run("/usr/bin/gzip", "-t", scratch["layer.gz"].string)
        try run("/bin/sh", "-c", "gzip -dc \"$0\" > \"$0.plain\"", scratch["layer.gz"].string)
        #expect(try scratch.read("layer.gz.plain") == bytes)
    }

    @Test(.tags(.slow), arguments: ["gzip:2", "gzip:9", "zstd:1", "zstd:3", "zstd:9"])
    func `so does every other setting, and the format's own program reads them`(_ text: String) throws {
        let setting = try #require(CompressionSetting(text))
        let scratch = try Scratch()
        // One chunk that does not compress at all, then more than a compressor's first use.
        let noise = try FileHandle(forReadingFrom: URL(filePath: "/dev/urandom")).read(upToCount: setting.chunkBytes)
        let words = Array((0..<20_000).map { "line \($0 * $0 % 9973) " }.joined().utf8)
        var bytes = Array(try #require(noise))
        while bytes.count <= 3 * setting.chunkBytes { bytes += words }
        let one = try compress(bytes, as: setting, cores: 1, pieces: 1 << 20)
        for (cores, pieces) in [(2, 4096 * 3), (5, 700_001)] {
            #expect(
                try BlobDigest(of: compress(bytes, as: setting, cores: cores, pieces: pieces)) == BlobDigest(of: one))
        }
        #expect(LayerCompression(head: one) == setting.format)
        #expect(try LayerReader().diffID(of: ByteSource(one)) == BlobDigest(of: bytes))
        try scratch.write("layer", one)
        try run("/bin/sh", "-c", "\(setting.format) -dc < \"$0\" > \"$0.plain\"", scratch["layer"].string)
        #expect(try BlobDigest(of: scratch.read("layer.plain")) == BlobDigest(of: bytes))
    }

    /// About 4 MiB whose tar blocks all differ.
    private static let lines = Array((0..<130_000).map { "line \($0) of the file \($0 * $0 % 9973) \n" }.joined().utf8)

    @Test(arguments: ["gzip:0", "gzip:1", "gzip:2", "gzip:6"])
    func `gzip is one member, wherever the stream ends`(_ text: String) throws {
        let (setting, scratch) = (try #require(CompressionSetting(text)), try Scratch())
        let firstMember =
            "import sys, zlib, hashlib; print(hashlib.sha256(zlib.decompress(open(sys.argv[1], 'rb').read(), 31)).hexdigest())"
        let zeros = [UInt8](repeating: 0, count: 3 << 20)
        for bytes in [
            Self.lines, Array(Self.lines.prefix(1 << 20)), zeros, zeros + [1], zeros.map { ~$0 } + sample(1 << 20),
        ] {
            try scratch.write("blob", compress(bytes, as: setting, cores: 2, pieces: 70_001))
            #expect(
                try run("/usr/bin/python3", "-c", firstMember, scratch["blob"].string) == BlobDigest(of: bytes).hex
                    + "\n")
        }
    }

    @Test func `the format none gives the bytes themselves`() throws {
        let setting = try #require(CompressionSetting("none:0"))
        for bytes in [[], Self.lines, Array(Self.lines.prefix(setting.chunkBytes))] {
            #expect(try BlobDigest(of: compress(bytes, as: setting, cores: 2, pieces: 70_001)) == BlobDigest(of: bytes))
        }
    }

    @Test func `an insertion changes only the chunks around it, and the others are copied`() throws {
        func compress(_ bytes: [UInt8], _ level: Int, _ reuse: ChunkReuse) throws -> ([UInt8], ChunkIndex) {
            var output: [UInt8] = []
            let setting = try #require(CompressionSetting(.gzip, level: level))
            let stream = unsafe ChunkStream(setting, cores: 2, reuse: reuse) { unsafe output.append(contentsOf: $0) }
            try unsafe bytes.withUnsafeBytes { try unsafe stream.append($0) }
            let index = try stream.finish().index
            return (output, ChunkIndex(text: index.text[...]))
        }
        func names(_ index: ChunkIndex) -> Set<Substring> {
            Set(index.text.split(separator: "\n").map { $0.prefix(64) })
        }
        let (scratch, edited) = (try Scratch(), sample(1_536) + Self.lines)
        let (old, index) = try compress(Self.lines, 1, .index)
        let (clean, cleanIndex) = try compress(edited, 1, .index)
        #expect(names(index).count > 4 && names(cleanIndex).subtracting(names(index)).count == 2)
        try scratch.write("old", old)
        let blob = try FileDescriptor.open(scratch["old"], .readWrite)
        defer { try? blob.close() }
        #expect(try compress(edited, 1, .copy(index, blob: blob)).0 == clean)
        // At another level it shows which bytes were copied.
        #expect(try compress(edited, 6, .copy(index, blob: blob)).0.count > compress(edited, 6, .index).0.count)
        try blob.writeAll(toAbsoluteOffset: Int64(old.count / 2), old.prefix(old.count / 4))
        #expect(try compress(edited, 1, .copy(index, blob: blob)).0 == clean)
    }

    @Test func `the released layout has a member for each MiB`() throws {
        let members = try [Self.lines[..<(1 << 20)], Self.lines[(1 << 20)..<(3 << 19)]].flatMap { part in
            let chunk = Chunk(.standard)
            _ = unsafe part.withUnsafeBytes { unsafe chunk.fill($0) }
            var compressor: (any ChunkCompressor)?
            chunk.compress(with: &compressor)
            return try unsafe Array(chunk.compressed())
        }
        #expect(try compress(Array(Self.lines[..<(3 << 19)]), as: .separateMembers, cores: 2, pieces: 9_999) == members)
        #expect(CompressionSetting(compressor: "isa-l-1-1MiB-0123456789ab") == .standard)
    }

    @Test func `a higher level gives fewer bytes`() throws {
        let words = Array((0..<20_000).map { "line \($0 * $0 % 9973) " }.joined().utf8)
        for levels in [["gzip:1", "gzip:2", "gzip:9"], ["zstd:1", "zstd:19"]] {
            let sizes = try levels.map {
                try compress(words, as: #require(CompressionSetting($0)), cores: 1, pieces: 1 << 20).count
            }
            #expect(zip(sizes, sizes.dropFirst()).allSatisfy(>), "\(levels): \(sizes)")
        }
    }

    @Test func `a setting is read from its text and from its compressor's name`() throws {
        for format in LayerCompression.allCases {
            for level in format.levels {
                let setting = try #require(CompressionSetting(format, level: level))
                #expect(CompressionSetting(setting.description) == setting)
                #expect(CompressionSetting(compressor: setting.compressor) == setting)
            }
        }
        for text in ["", "gzip", "gzip:", "none:1", "gzip:10", "zstd:23", "zstd:-1", "zstd:3:1", "xz:1"] {
            #expect(CompressionSetting(text) == nil)
        }
        #expect(CompressionSetting(compressor: "unknown") == nil)
    }

    @Test func `a blob has the format by which it is unpacked`() {
        #expect(LayerCompression(head: [0x50, 0x2A, 0x4D, 0x18]) == .zstd, "pzstd begins with a skippable frame")
        #expect(LayerCompression(head: Array("etc/".utf8)) == .uncompressed)
        #expect(LayerCompression(head: []) == .uncompressed)
    }

    @Test func `a missing library is named with its package`() {
        let error = #expect(throws: CompressionError.self) {
            try LoadedLibrary("libmissing.so.0", package: "libmissing0")
        }
        #expect(error?.description.hasSuffix("install the package libmissing0") == true)
    }

    @Test(arguments: [1, 2, 3, 8])
    func `no more chunks are in flight than the bound says`(_ cores: Int) throws {
        // Nothing in it ends a chunk early.
        let piece = [UInt8](repeating: 1, count: 100_000)
        let bytesMax = ChunkStream.chunksMax(cores: cores) * CompressionSetting.standard.chunkBytes
        var (given, taken) = (0, 0)
        let gzip = unsafe ChunkStream(cores: cores) {
            if $0.count > 10 { taken += CompressionSetting.standard.chunkBytes }
        }
        while given < 2 * bytesMax {
            try unsafe piece.withUnsafeBytes { try unsafe gzip.append($0) }
            given += piece.count
            // What was given and is in no output yet is held somewhere.
            #expect(given - taken <= bytesMax)
        }
        #expect(try gzip.finish().contentByteCount == Int64(given))
        #expect(taken >= given)
    }

    /// A beginning that comes again at once: whether isa-l still knows it then shows in what it makes.
    private func repeating(_ start: UInt32) -> [UInt8] {
        let word = unsafe withUnsafeBytes(of: start) { unsafe Array($0) }
        let noise = sample(1 << 16).prefix(300)
        return word + noise.prefix(20) + word + noise + word + [UInt8](repeating: 0, count: 5000)
    }

    @Test func `the address of isa-l's memory changes nothing`() throws {
        func compressed(_ bytes: [UInt8], _ compressor: ISALCompressor) throws -> [UInt8] {
            let chunk = Chunk(.standard)
            #expect(unsafe bytes.withUnsafeBytes { unsafe chunk.fill($0) } == bytes.count)
            var own: (any ChunkCompressor)? = compressor
            chunk.compress(with: &own)
            return try unsafe Array(chunk.compressed())
        }
        let (one, other) = (ISALCompressor(), ISALCompressor())
        for compressor in [one, other] { _ = try compressed(sample(5000), compressor) }
        let (first, second) = (try #require(one.addresses.first), try #require(other.addresses.first))
        // A beginning whose place in the table is the one that the first address spoils, and the second does not.
        let spoiled = ChunkStart.hash(UInt32(truncatingIfNeeded: first >> 16)) % 8192
        let bytes = try #require(
            (UInt32(1 << 20)...).lazy.filter { ChunkStart.hash($0) % 8192 == spoiled }.map(repeating).first { bytes in
                unsafe bytes.withUnsafeBytes { unsafe !ChunkStart($0).isChanged(by: second) }
            })
        #expect(unsafe bytes.withUnsafeBytes { unsafe ChunkStart($0).isChanged(by: first) })
        #expect(try compressed(bytes, one) == compressed(bytes, other))
        #expect(one.addresses.count > 1)
    }

    @Test func `memory that was used before changes nothing`() throws {
        let bytes = (0..<512).map { UInt8($0 & 31) }
        let first = try compress(bytes, cores: 1, pieces: 512)
        let count = unsafe MemoryLayout<isal_zstream>.size / 2
        for value in UInt16(1)...4 {
            // The allocator gives the same memory again, with a window of a few bytes where isa-l looks for its size.
            let blocks = unsafe (0..<8).map { _ in UnsafeMutablePointer<UInt16>.allocate(capacity: count) }
            unsafe blocks.forEach { unsafe $0.initialize(repeating: value, count: count) }
            unsafe blocks.forEach { unsafe $0.deallocate() }
            #expect(try compress(bytes, cores: 1, pieces: 512) == first)
        }
    }

    @Test func `an error of the output reaches the caller and all threads end`() throws {
        struct Full: Error {}
        let bytes = sample(6 << 20)
        for cores in [1, 4] {
            let gzip = unsafe ChunkStream(cores: cores) { _ in throw Full() }
            #expect(throws: Full.self) {
                try unsafe bytes.withUnsafeBytes { try unsafe gzip.append($0) }
                _ = try gzip.finish()
            }
        }
    }

    @Test func `the compressor's name tells its bytes apart`() {
        #expect(CompressionSetting.standard.compressor.wholeMatch(of: /isa-l-1-joined-[0-9a-f]{12}/) != nil)
    }

    @Test func `a directory is hashed and compressed in one pass`() throws {
        let scratch = try Scratch()
        try scratch.makeDirectory("upper")
        try scratch.write("upper/big", sample(3 << 20))
        try scratch.write("upper/small", "x")
        var layers: Set<CompressedLayer> = []
        for cores in [1, 2, 4] {
            let file = try scratch.create("layer.gz")
            defer { try? file.close() }
            layers.insert(
                try LayerWriter(times: .fixed(0)).writeCompressed(.directory(scratch["upper"]), to: file, cores: cores))
        }
        let layer = try #require(layers.first)
        #expect(layers.count == 1)
        #expect(layer.blob == BlobDigest(of: try scratch.read("layer.gz")))
        try run("/bin/sh", "-c", "gzip -dc \"$0\" > \"$0.tar\"", scratch["layer.gz"].string)
        #expect(layer.summary.diffID == BlobDigest(of: try scratch.read("layer.gz.tar")))
        #expect(try run("/bin/tar", "tf", scratch["layer.gz.tar"].string) == "big\nsmall\n")
    }
}
