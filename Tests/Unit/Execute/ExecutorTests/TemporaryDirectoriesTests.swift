// When a `tmp_dir` is kept for the next stage, and when it is removed.
import BlobStore
import Linux
import SystemPackage
import Testing

@testable import Executor

@Suite struct `A tmp_dir` {
    private let scratch: Scratch
    private let directories: TemporaryDirectories
    private let key = TemporaryDirectories.Key(partition: "ci", id: "a")

    init() throws {
        scratch = try Scratch()
        directories = TemporaryDirectories(store: try Store(root: FilePath(scratch.path).appending("store")))
    }

    /// Runs a stage; nil when it gets no directory.
    private func stage(isFirst: Bool = false, succeeds: Bool = true, _ body: (FilePath) -> Void = { _ in }) throws
        -> FilePath?
    {
        guard let lease = try directories.take(key, mustExist: !isFirst) else { return nil }
        body(lease.path)
        if succeeds { lease.commit() }
        return withExtendedLifetime(lease) { lease.path }
    }

    private func exists(_ path: FilePath) -> Bool { (try? Kernel.realPath(path)) != nil }

    @Test func `passes from stage to stage within its class`() throws {
        #expect(try stage() == nil)
        let first = try #require(try stage(isFirst: true))
        #expect(try stage() == first && exists(first))
        #expect(try directories.take(.init(partition: "other", id: "a"), mustExist: true) == nil)
        directories.remove(key)
        #expect(try stage() == nil && !exists(first))
    }

    @Test func `is lost when a stage fails`() throws {
        let first = try #require(try stage(isFirst: true))
        #expect(try stage(succeeds: false) == first)
        #expect(try stage() == nil && !exists(first))
    }

    @Test func `is new for each try of the first stage`() throws {
        let first = try #require(try stage(isFirst: true))
        let second = try #require(try stage(isFirst: true))
        #expect(!exists(first) && exists(second))
    }

    @Test func `that is in use is removed only when its stage ends`() throws {
        let path = try stage(isFirst: true) { path in
            directories.remove(key)
            #expect(exists(path))
        }
        #expect(path.map(exists) == false)
    }
}
