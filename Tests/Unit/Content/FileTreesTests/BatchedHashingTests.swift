// Files that are hashed together get the digests that they get alone, whatever their sizes and folders.
import Foundation
import GoCompat
import SystemPackage
import TestSupport
import Testing

@testable import FileTrees

// Safety: raw buffers and spans are views of arrays, within one call.

@Suite struct `Files hashed together` {
    static let limit = FileReader.bufferBytes
    /// More bytes, and more files, than a batch takes; and large files of different lengths among them.
    static let sizes =
        [0, limit - 1, limit, limit + 1, 1, limit, limit + 64, limit, limit, 2 * limit, limit, limit + 55, limit + 56]
        + (0..<150).map { $0 * 7 }

    static let contents: [[UInt8]] = {
        var numbers = SeededNumbers(seed: 1)
        let noise = unsafe (0..<limit / 2).map { _ in numbers.next() }.withUnsafeBytes { unsafe Array($0) }
        return sizes.enumerated().map { Array(noise[$0.offset..<$0.offset + $0.element]) }
    }()
    static let expected = contents.map { ContentDigest(of: $0) }

    @Test(arguments: [1, 3], [false, true])
    func `on disk have their own digests`(threads: Int, isIndexed: Bool) throws {
        let (sample, cache) = (try SampleTree(), try SampleTree())
        let paths = Self.sizes.indices.map { "all/\($0 < 13 ? 0 : $0 / 3)/\($0)" }
        for (path, content) in zip(paths, Self.contents) {
            try sample.write(path, "")
            try Data(content).write(to: sample.url.appendingPathComponent(path))
        }
        // An hour from now, all files are settled.
        let index = FileIndex(cacheDirectory: cache.folder, clock: { FileIdentity.clock() + 3_600_000_000_000 })
        let hasher = TreeHasher(threadCount: threads, index: isIndexed ? index : nil)
        var found: [String: ContentDigest] = [:]
        try hasher.tree(sample.folder).forEachFile { found[GoPath.text($0.path)] = $0.digest }
        #expect(paths.map { found[$0] } == Self.expected)

        let names = paths.map { sample.folder.string + "/" + $0 }
        let named = try TreeHasher(threadCount: threads).files(names.map { Array($0.utf8) }).map { try $0.get() }
        #expect(named == zip(Self.expected, Self.sizes).map { .file($0, byteCount: Int64($1)) })

        guard isIndexed else { return }
        let snapshot = index.snapshot()
        let remembered = try names.map { name in
            let file = try FileDescriptor.open(FilePath(name), .readOnly)
            defer { try? file.close() }
            return FileIdentity(of: file.rawValue).flatMap { snapshot.digest(of: $0) }
        }
        #expect(remembered == Self.expected)
    }

    @Test(arguments: [-1, 0, 1])
    func `count as changed when a large one is written after it was opened`(growth: Int) throws {
        let sample = try SampleTree()
        let names = ["one", "two", "three"].map { sample.folder.string + "/" + $0 }
        let content = Self.contents[9]
        for name in names { try Data(content).write(to: URL(filePath: name)) }
        let index = FileIndex(cacheDirectory: sample.folder)
        var reader = FileReader(index: index.snapshot(), progress: nil)
        var files: [FileReader.Large] = []
        for name in names {
            if case .large(let file) = try unsafe reader.begin(name, in: AT_FDCWD) { files.append(file) }
        }
        try Data(repeating: 1, count: content.count + growth).write(to: URL(filePath: names[1]))
        // The clock of the file system may not have ticked yet.
        try FileManager.default.setAttributes(
            [.modificationDate: Date(timeIntervalSince1970: 1)], ofItemAtPath: names[1])
        let digests = reader.end(large: files).map {
            if case .hashed(_, let digest) = $0 { digest } else { ContentDigest?.none }
        }
        #expect(digests == [Self.expected[9], nil, Self.expected[9]])
    }

    @Test(arguments: [nil, 0, Int.max])
    func `in pieces have their own digests, whatever size was announced`(announced: Int?) {
        let sink = HashingSink()
        for (index, content) in Self.contents.enumerated() {
            sink.begin(index, byteCount: announced ?? content.count)
            for start in stride(from: 0, to: content.count, by: 100_000) {
                unsafe sink.take(content.span.bytes.extracting(start..<min(start + 100_000, content.count)))
            }
            sink.end()
        }
        #expect(sink.finish() == Self.expected)
    }
}
