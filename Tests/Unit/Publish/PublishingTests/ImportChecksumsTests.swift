// Where the checksum of an import comes from, and when its tag is read and written.
import Digests
import FileTrees
import Foundation
import Images
import Stages
import Synchronization
import SystemPackage
import Testing

@testable import Publishing

/// A repo's tags, and a source whose files can be changed.
private final class ImportWorld: ImportTags {
    struct State {
        var tag: ImportMetadata?
        var isListed = false
        var stages: Set<String> = []
        var isWritable = true
        var files = checksumOf("a")
        var calls: [String] = []
    }

    let state = Mutex(State())
    private let path = NSTemporaryDirectory() + "/weft-imports-" + UUID().uuidString

    deinit { try? FileManager.default.removeItem(atPath: path) }

    var tag: ImportMetadata? { state.withLock { $0.tag } }

    func isListed(import id: String) -> Bool { state.withLock { $0.isListed } }
    func isListed(_ stage: StageID) -> Bool { state.withLock { $0.stages.contains(stage.description) } }

    func metadata(ofImport id: String) -> ImportMetadata? {
        state.withLock { $0.calls.append("read") }
        return tag.flatMap { ImportMetadata(labels: $0.labels(id: id)) }
    }

    func put(_ metadata: ImportMetadata, ofImport id: String) -> Bool {
        state.withLock { state in
            state.calls.append("put")
            if state.isWritable { state.tag = metadata }
            return state.isWritable
        }
    }

    /// A new process that asks eight times at once, and the calls that it made.
    func build(
        _ stageID: String = first, image: String = "repo:tag", isLocal: Bool = false, writes: Bool = true,
        hasRsyncGlobs: Bool = false,
        afterListing: @escaping @Sendable (inout State) -> Void = { _ in }
    ) async throws -> (checksum: ImportChecksum?, calls: String) {
        state.withLock { state in
            state.isListed = state.tag != nil
            state.calls = []
            afterListing(&state)
        }
        let checksums = RepoImportChecksums(
            repo: "repo", tags: isLocal ? nil : self, writesTags: writes, records: StoredTexts(path: FilePath(path))
        ) { [self] _ in
            state.withLock { $0.calls.append("compute") }
            await Task.yield()
            return state.withLock { $0.files }
        }
        let selection = ImportSelection(add: "/a", includes: hasRsyncGlobs ? ["*"] : [])
        let source = ImportSource(
            image: image, stageID: stageID, id: "id", selection: selection,
            platform: Platform(os: "linux", architecture: "amd64"))
        let answers = try await withThrowingTaskGroup(of: ImportChecksum.self) { group in
            for _ in 0..<8 { group.addTask { try await checksums.checksum(of: source) } }
            return try await group.reduce(into: Set<ImportChecksum>()) { $0.insert($1) }
        }
        #expect(answers.count == 1)
        return (answers.first, state.withLock { $0.calls.joined(separator: " ") })
    }
}

private let first = String(repeating: "a", count: 56) + "-1700000000001"
private let second = String(repeating: "a", count: 56) + "-1700000000002"

private func checksumOf(_ files: String, werf: String? = nil) -> ImportChecksum {
    ImportChecksum(werf: werf ?? String(repeating: files, count: 32), exact: BlobDigest(of: Array(files.utf8)))
}

@Suite struct `Import checksum lookup` {
    private let world = ImportWorld()
    private let own = checksumOf("a")

    @Test func `computes once, and then asks nobody`() async throws {
        #expect(try await world.build() == (own, "compute read put"))
        #expect(world.tag == ImportMetadata(own, sourceStageID: first))
        #expect(try await world.build() == (own, ""))
    }

    @Test func `writes a deleted tag again without the files`() async throws {
        _ = try await world.build()
        world.state.withLock { $0.tag = nil }
        #expect(try await world.build() == (own, "read put"))
        #expect(world.tag?.checksum == own)
    }

    @Test(arguments: [("any text", ""), (String(repeating: "long", count: 100), "read")])
    func `takes the tag of another tool`(_ text: String, _ laterCalls: String) async throws {
        let theirs = ImportChecksum(werf: text, exact: nil)
        world.state.withLock { $0.tag = ImportMetadata(theirs, sourceStageID: first) }
        #expect(try await world.build() == (theirs, "read"))
        #expect(try await world.build() == (theirs, laterCalls))
    }

    @Test func `hashes again what an older weft selected by other rules`() async throws {
        _ = try await world.build()
        world.state.withLock {
            $0.files = checksumOf("b")
            $0.stages = [first]
        }
        let mixed = checksumOf("b", werf: own.werf)
        #expect(try await world.build(hasRsyncGlobs: true) == (mixed, "read compute"))
        #expect(try await world.build(hasRsyncGlobs: true) == (mixed, ""))
    }

    @Test func `takes the digest of a tag whose globs were read alike`() async throws {
        let theirs = checksumOf("b")
        world.state.withLock { $0.tag = ImportMetadata(theirs, sourceStageID: first, hasRsyncGlobs: true) }
        #expect(try await world.build(hasRsyncGlobs: true) == (theirs, "read"))
        #expect(world.tag?.labels(id: "id")["weft.import-digest"] == nil)
    }

    @Test func `replaces a tag without a checksum`() async throws {
        world.state.withLock { $0.tag = ImportMetadata(ImportChecksum(werf: "", exact: nil), sourceStageID: first) }
        #expect(try await world.build().checksum == own)
        #expect(world.tag?.checksum == own)
    }

    @Test func `keeps a tag that was written after the listing`() async throws {
        let theirs = checksumOf("b")
        let result = try await world.build { $0.tag = ImportMetadata(theirs, sourceStageID: first) }
        #expect(result == (theirs, "compute read"))
    }

    @Test func `hashes a source that was built again, and follows the tag when the old stage is cleaned up`()
        async throws
    {
        _ = try await world.build()
        world.state.withLock {
            $0.files = checksumOf("b")
            $0.stages = [first]
        }
        let mixed = checksumOf("b", werf: own.werf)
        #expect(try await world.build(second) == (mixed, "read compute"))
        #expect(try await world.build(second) == (mixed, ""))
        #expect(world.tag == ImportMetadata(own, sourceStageID: first))
        world.state.withLock {
            $0.tag = ImportMetadata(checksumOf("b"), sourceStageID: second)
            $0.stages = []
        }
        #expect(try await world.build(second) == (checksumOf("b"), "read"))
    }

    @Test(arguments: [false, true])
    func `prefers a later tag to a checksum that no tag had`(isForbidden: Bool) async throws {
        world.state.withLock { $0.isWritable = !isForbidden }
        #expect(try await world.build(writes: isForbidden) == (own, isForbidden ? "compute read put" : "compute"))
        #expect(world.tag == nil)
        world.state.withLock { $0.tag = ImportMetadata(checksumOf("b"), sourceStageID: first) }
        #expect(try await world.build() == (checksumOf("b"), "read"))
    }

    @Test func `reads the tag of an external image in each build, unless a digest names the image`() async throws {
        let pinned = "base@\(BlobDigest(of: []))"
        for (image, calls) in [("base:1", "read"), (pinned, "")] {
            world.state.withLock { $0.tag = nil }
            #expect(try await world.build("external-image:" + image, image: image) == (own, "compute read put"))
            #expect(try await world.build("external-image:" + image, image: image) == (own, calls))
        }
    }

    @Test(arguments: [first, "external-image:base:1"])
    func `uses the store alone for a local repo`(_ stageID: String) async throws {
        #expect(try await world.build(stageID, isLocal: true) == (own, "compute"))
        #expect(try await world.build(stageID, isLocal: true) == (own, ""))
        #expect(try await world.build(second, isLocal: true) == (own, "compute"))
    }
}
