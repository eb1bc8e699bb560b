// Lists of layers and frames come from other nodes: whatever is accepted is a tree, or the stream that was sent.
import Digests
import Linux
import TestSupport
import Testing

@testable import Layers

@Suite struct `A layer's list` {
    private static func entries(_ paths: [String]) -> [LayerList.Entry] {
        paths.enumerated().map { number, path in
            let content = BlobDigest(of: Array(path.utf8))
            return LayerList.Entry(
                path: Array(path.utf8.prefix { !"@#".utf8.contains($0) }),
                kind: path.hasSuffix("#") ? .directory : path.hasSuffix("@") ? .link(content) : .file(content),
                permissions: 0o644, owner: FileOwner(uid: UInt32(number), gid: .max), seconds: Int64(5 - number * 3))
        }
    }

    @Test func `has the order of a tar`() throws {
        let list = try #require(LayerList(Self.entries(["a0", "a/x", "a#", "a.b"])))
        #expect(list.entries.map { String(decoding: $0.archivePath, as: UTF8.self) } == ["a.b", "a/", "a/x", "a0"])
    }

    @Test(arguments: [
        ["a", "a"], ["a", "a.b", "a#"], ["a@", "a/x"], ["a/x"], ["a#", "b/x"], ["..#", "../x"], ["."], [""], ["/x"],
        ["a#", "a//x"], [".wh.a"], ["a\0"], [String(repeating: "n", count: 256)],
    ]) func `is no tree that a layer can hold`(_ paths: [String]) { #expect(LayerList(Self.entries(paths)) == nil) }

    @Test func `is read as it was written, and with any byte changed is refused or again a valid list`() throws {
        let paths = ["a#", "a/b#", "a/b/c@", "z"] + (0..<400).map { "a/\($0)" }
        let list = try #require(LayerList(Self.entries(paths)))
        #expect(LayerList(encoded: list.encoded) == list && list.segments.count > 1)
        #expect(list.segments.flatMap(LayerList.contents) == list.contents)
        let small = try #require(LayerList(Self.entries(Array(paths.prefix(6))))).encoded
        for place in small.indices {
            #expect(LayerList(encoded: Array(small[..<place])) == nil)
            for value in [0, 1, 2, 0x2e, 0x2f, 0x80, 0xff] as [UInt8] {
                var bytes = small
                bytes[place] = value
                if let read = LayerList(encoded: bytes) {
                    #expect(LayerList(read.entries) == read && read.encoded == bytes)
                }
            }
        }
    }
}

@Suite struct `A stream in frames` {
    private func decoded(_ frames: [UInt8], cut: Int) throws -> [UInt8] {
        var (decoder, bytes) = (FrameDecoder(), [UInt8]())
        for start in stride(from: 0, to: frames.count, by: cut) {
            decoder.append(Array(frames[start...].prefix(cut)))
            while let piece = try decoder.next() { bytes += piece }
        }
        try decoder.finish()
        return bytes
    }

    @Test func `gives its bytes however it is cut, and is never much longer`() throws {
        var random = SeededNumbers(seed: 1)
        let (text, noise) = (
            Array(repeating: UInt8(7), count: 2_500_000),
            (0..<70_000).map { _ in UInt8.random(in: 0...255, using: &random) }
        )
        let encoder = FrameEncoder()
        let parts = try [(text, true), (noise, true), ([], true), ([1], true), (noise, false)].map(encoder.frames)
        #expect(parts[0].count < 50_000 && parts[1].count == noise.count + 4)
        for cut in [3, 16_384, .max] {
            #expect(try decoded(Array(parts.joined()), cut: cut) == text + noise + [1] + noise)
        }
    }

    @Test func `is refused when it is truncated, damaged or too long`() throws {
        let frame = try FrameEncoder().frames(of: Array(repeating: 7, count: 1 << 20), compressing: true)
        let twice = frame.dropFirst(4) + frame.dropFirst(4)
        let bomb: [UInt8] = [0x80, 0, UInt8(twice.count >> 8), UInt8(twice.count & 255)] + Array(twice)
        let damaged: [UInt8] = Array(frame.dropLast(8)) + Array(1...8)
        let streams: [[UInt8]] = [Array(frame.dropLast()), damaged, [0, 0x10, 0, 1], bomb]
        for bytes in streams {
            #expect(throws: LayerError.self) { try decoded(bytes, cut: 100) }
        }
    }
}
