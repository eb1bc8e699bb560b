// Which copy of a cache mount a step gets on a host, and how copies move between two stores.
import BlobStore
import Digests
import Glibc
import Linux
import Mirroring
import Sandbox
import Stages
import SystemPackage
import TestSupport
import Testing

@testable import Executor

@Suite(.tags(.io), .enabled(if: geteuid() == 0, "needs root"), .timeLimit(.minutes(5))) struct `Copies of a cache` {
    /// The sender's side of the exchange, without a network.
    private struct Peer: CacheMountPeers {
        let source: HostCacheMounts

        func fetch(_ request: CacheMountRequest, from node: String, into caches: HostCacheMounts) async throws -> Int64
        {
            let copy = try await source.sender.freeze(request)
            let receiver = try CacheMountReceiver(
                request, header: copy.header, listing: copy.listing.encoded, into: caches)
            let (bytes, contents) = (receiver.wantedBytes, try copy.contents(receiver.request))
            while let piece = try contents.next() { try receiver.take(piece[...]) }
            try receiver.commit()
            return bytes
        }
    }

    private static let cache = BlobDigest(of: Array("x".utf8))

    private let scratch: Scratch
    private let (a, b): (HostCacheMounts, HostCacheMounts)

    init() throws {
        scratch = try Scratch()
        a = HostCacheMounts(store: try Store(root: FilePath(scratch.path).appending("a")))
        b = HostCacheMounts(store: try Store(root: FilePath(scratch.path).appending("b")), peers: Peer(source: a))
    }

    private static func id(_ name: String) -> BlobDigest { BlobDigest(of: Array(name.utf8)) }

    private static func request(
        _ writes: [String] = [], _ fallback: CacheMountNeed.Fallback = .none, generation: Int64 = 0,
        change: (inout CacheMountNeed) -> Void = { _ in }
    ) -> CacheMountRequest {
        var need = CacheMountNeed(
            cache: cache, writes: writes.map { CacheMountWrite(id: id($0)) }, generation: generation)
        need.fallback = fallback
        need.holders = ["a"]
        change(&need)
        return CacheMountRequest(partition: "", directory: cache, need: need)
    }

    /// Starts a step that is known by `name`, and makes a file of that name unless `isIdle`.
    @discardableResult
    private func start(
        _ name: String, on host: HostCacheMounts, _ request: CacheMountRequest = request(),
        sharing: CacheMounts.Sharing = .shared,
        isIdle: Bool = false
    ) async throws -> MountedCopy {
        let mount = CacheMounts.Request(id: "x", sharing: sharing)
        let copy = try await host.mount(
            request, CopyChooser.Wish(mount: mount, write: Self.id(name), step: Self.id("step")))
        if !isIdle {
            try Kernel.writeFile(
                FileName(name), at: .duplicate(of: copy.lease.descriptor), Array(name.utf8), mode: 0o644)
        }
        return copy
    }

    private func names(_ copy: MountedCopy) throws -> [String] {
        try Kernel.names(in: Kernel.openDirectory(.itself, at: .duplicate(of: copy.lease.descriptor))).map(\.text)
            .sorted()
    }

    private func count(on host: HostCacheMounts) -> Int { host.copies.records.flatMap(\.copies.entries).count }

    @Test func `a locked one is awaited, until the wait is cancelled`() async throws {
        let first = try await start("first", on: a, sharing: .locked)
        await withThrowingTaskGroup(of: [String].self) { group in
            // It runs up to its first suspension, so it has found the copy locked before the test goes on.
            group.addImmediateTask { try await names(start("cancelled", on: a, sharing: .locked)) }
            group.cancelAll()
            await #expect(throws: CancellationError.self) { try await group.next() }
        }
        try await withThrowingTaskGroup(of: [String].self) { group in
            group.addImmediateTask { try await names(start("second", on: a, sharing: .locked)) }
            #expect(try names(first) == ["first"])
            first.lease.end()
            let second = try await group.next()
            #expect(second == ["first", "second"])
        }
    }

    @Test func `private steps get one each, and a later step that of its writer`() async throws {
        let (first, second) = (
            try await start("one", on: a, sharing: .private), try await start("two", on: a, sharing: .private)
        )
        #expect(try names(first) == ["one"] && names(second) == ["two"])
        first.lease.end()
        second.lease.end()
        #expect(try await names(start("next", on: a, Self.request(["two"]), sharing: .private)) == ["next", "two"])
    }

    @Test func `a step whose data is lost gets no other copy, and is warm the next time`() async throws {
        try await start("older", on: a)
        await #expect(throws: CacheMountUnavailable.self) { try await start("read", on: a, Self.request(["lost"])) }
        #expect(try await names(start("read", on: a, Self.request(["lost"], .empty))) == ["read"])
        #expect(try await names(start("unrelated", on: a)) == ["older", "unrelated"])
        #expect(try await names(start("again", on: a, Self.request(["lost"], .standIn))) == ["again", "read"])
    }

    @Test func `an evicted copy has no writes when its directory is made again`() async throws {
        let place = try await start("written", on: a).place
        try Kernel.removeTree(FileName(a.copies.path(place).string))
        #expect(try await start("other", on: a).place == place)
        await #expect(throws: CacheMountUnavailable.self) { try await start("read", on: a, Self.request(["written"])) }
    }

    @Test func `a new generation starts empty, and leaves a running build its copy`() async throws {
        try await start("broken", on: a)
        _ = a.answer(
            CacheMountQuery(items: [CacheMountQuery.Item(cache: Self.cache, writes: [], generation: 1)]), for: "")
        #expect(try await names(start("fresh", on: a)) == ["fresh"])
        #expect(try await names(start("running", on: a, Self.request(["broken"]))) == ["broken", "running"])
        await #expect(throws: CacheMountUnavailable.self) {
            try await start("new", on: a, Self.request(["broken"], generation: 1))
        }
    }

    @Test func `a directory that was never tracked has only the writes from before its adoption`() async throws {
        try Kernel.ensureDirectory(a.copies.store.prepareCaches().appending(Self.cache.hex).string)
        func request(at time: Int64) -> CacheMountRequest { Self.request(["old"]) { $0.writes[0].untrackedAt = time } }
        await #expect(throws: CacheMountUnavailable.self) { try await start("read", on: a, request(at: 1 << 60)) }
        #expect(try await !start("read", on: a, request(at: 0)).isNew)
    }

    @Test func `a copy is updated in place while that loses nothing, and never mixed`() async throws {
        try await start("one", on: a)
        try await start("own", on: b)
        #expect(try await b.obtain(Self.request(["one"]))?.bytes == 3)
        #expect(try await names(start("idle", on: b, Self.request(["one"]), isIdle: true)) == ["one"])
        try await start("second", on: a)
        #expect(try await b.obtain(Self.request(["second"]))?.bytes == 6 && count(on: b) == 2)
        #expect(
            try await names(start("local", on: b, Self.request(["second", "idle"]))) == ["local", "one", "second"])
        try await start("3", on: a)
        #expect(try await b.obtain(Self.request(["3"]))?.bytes == 1 && count(on: b) == 3)
        #expect(try await names(start("", on: b, Self.request(["3"]), isIdle: true)) == ["3", "one", "second"])
        #expect(try await names(start("", on: b, Self.request(["local"]), isIdle: true)) == ["local", "one", "second"])
        #expect(try await names(start("", on: b, Self.request(["own"]), isIdle: true)) == ["own"])
    }

    @Test func `a copy that a step uses does not move until the step ends`() async throws {
        try await start("one", on: a)
        let running = try await start("half", on: a)
        await #expect(throws: CacheMountUnavailable.self) { try await b.obtain(Self.request(["one"])) }
        async let moved = b.obtain(Self.request(["one"]) { $0.patience = 120_000 })
        while !a.copies.isGated(running.place) { try await Task.sleep(for: .milliseconds(5)) }
        running.lease.end()
        #expect(try await moved?.bytes == 7)
    }

    @Test func `a spare can be fetched while steps use the original`() async throws {
        let source = HostCacheMounts(store: a.copies.store, peers: Peer(source: b))
        try await start("one", on: source)
        let request = Self.request(["one"]) { $0.keepsSpare = true }
        for _ in 0..<2 { #expect(try await source.obtain(request) == nil && count(on: a) == 2) }
        let running = try await start("running", on: source, request)
        #expect(try await b.obtain(Self.request(["one"]))?.bytes == 3)
        #expect(try names(running) == ["one", "running"])
    }

    @Test func `a copy whose update was cut short is given to no step`() async throws {
        let place = try await start("one", on: a).place
        try a.copies.update(Self.request().key, directory: nil) { $0[place]?.isUpdating = true }
        await #expect(throws: CacheMountUnavailable.self) { try await start("read", on: a, Self.request(["one"])) }
        #expect(try await names(start("next", on: a)) == ["next"] && count(on: a) == 1)
    }

    /// A step of its own build that must not take overwritten files.
    private static func request(of build: String, _ writes: [String] = []) -> CacheMountRequest {
        request(writes) { need in
            need.job = CacheMountJob(build: id(build), image: id(build), platform: "")
            need.onOverwrite = .stop
        }
    }

    @Test func `a step that was cancelled has overwritten files too, and that moves with the copy`() async throws {
        try await start("program", on: a, Self.request(of: "1"))
        let other = try await start("other", on: a, Self.request(of: "2"), isIdle: true)
        try Kernel.remove("program", at: .duplicate(of: other.lease.descriptor))
        other.lease.end()
        await #expect(throws: CacheMountUnavailable.self) {
            try await start("read", on: a, Self.request(of: "3", ["program"]))
        }
        try await b.takeOver(Self.request(["other"]), history: [], from: "a")
        await #expect(throws: CacheMountUnavailable.self) {
            try await start("read", on: b, Self.request(of: "3", ["program"]))
        }
        #expect(try await names(start("read", on: b, Self.request(of: "3", ["other"]))) == ["read"])
    }

    @Test func `of a copy without a log, only the last write counts`() async throws {
        for name in ["earlier", "last"] { try await start(name, on: a) }
        try a.copies.update(Self.request().key, directory: nil) { $0.entries[0].log = CopyLog() }
        await #expect(throws: CacheMountUnavailable.self) {
            try await start("read", on: a, Self.request(of: "1", ["earlier"]))
        }
        #expect(try await names(start("read", on: a, Self.request(of: "1", ["last"]))) == ["earlier", "last", "read"])
    }

    @Test func `a reader of another build leaves a reserved copy alone`() async throws {
        var need = Self.request(of: "1").need
        need.job.protection = .build
        need.job.hasReaders = true
        try await start("program", on: a, CacheMountRequest(partition: "", directory: Self.cache, need: need))
        #expect(try await names(start("foreign", on: a, Self.request(of: "2", ["program"]))) == ["foreign", "program"])
        #expect(try await names(start("own", on: a, Self.request(of: "1", ["program"]))).contains("foreign") == false)
    }

    @Test func `a record is read as it was written`() throws {
        var entry = CacheMountCopies.Entry(
            place: CacheMountCopies.Place(directory: Self.cache, number: 3),
            copy: CacheMountCopy(writes: [Self.id("a")], missing: [Self.id("b")], generation: -1), head: Self.id("c"),
            usedAt: 4)
        entry.copy.untrackedUntil = 5
        entry.copy.moveTime = 6
        entry.measureAt = 7
        entry.isUpdating = true
        entry.steps = [Self.id("d"): 8]
        entry.origin = CacheMountCopies.Origin(head: Self.id("e"), files: Self.id("f"))
        var record = CacheMountRecord(key: CacheMountKey(cache: Self.cache, partition: "ci"))
        record.copies.generation = 2
        record.copies.entries = [entry]
        let released = record
        var job = CacheMountJob(build: Self.id("g"), image: Self.id("h"), platform: "linux/arm64")
        job.hasReaders = true
        job.protection = .build
        var work = CopyUser.Work()
        work.command = .max
        work.recipe = 9
        work.sources = 10
        let user = CopyUser(id: Self.id("i"), job: job, work: work, flags: [.writes, .hasEnded], startedAt: 11)
        entry.log.begin(user, needing: [Self.id("j")])
        entry.log.checkpoint = 13
        entry.log.newest = -14
        entry.log.ends = [Self.id("a"): 15]
        entry.log.commands = [CopyLog.Command(hash: 16, version: 17, score: -1)]
        entry.copy.noteOverwritten(Self.id("a"), by: job.image)
        record.copies.entries = [entry]
        #expect(try CacheMountRecord(encoded: record.encoded) == record)
        // The migration of a store gives logs to a record of 0.3.0, which had none.
        let root = a.copies.store.root
        _ = try a.copies.store.prepareCaches()
        let old = Array(record.encoded.dropLast(entry.encodedLog.count + 2))
        try a.copies.store.cacheFolder.write(Self.cache, old, copies: ["a", "b"])
        try a.copies.store.close()
        try Kernel.remove(FileName(root.appending("store-version").string), at: Kernel.workingDirectory)
        #expect(try CacheMountRecord(encoded: Store(root: root).cacheFolder.read(Self.cache) ?? []) == released)
        for count in record.encoded.indices {
            #expect(throws: (any Error).self) { try CacheMountRecord(encoded: Array(record.encoded.prefix(count))) }
        }
    }
}
