// Which files of a cache mount a step gets on a host, and how snapshots move between two stores.
import BlobStore
import Digests
import Foundation
import InputTimes
import Linux
import Mirroring
import Sandbox
import Stages
import SystemPackage
import TestSupport
import Testing

@testable import Executor

@Suite(.tags(.io), .enabled(if: geteuid() == 0, "needs root"), .timeLimit(.minutes(5))) struct `Mounted snapshots` {
    /// The sender's side of the exchange, without a network.
    private struct Peer: CacheMountPeers {
        let source: HostCacheMounts

        func fetch(_ request: CacheMountRequest, from node: String, into caches: HostCacheMounts) async throws -> Int64
        {
            let sent = try await source.send(request)
            let receiver = try await CacheMountReceiver(
                request, header: SnapshotHeader(encoded: sent.header.encoded), listing: sent.listing.encoded,
                into: caches)
            let (bytes, contents) = (receiver.wantedBytes, try sent.contents(receiver.request))
            while let piece = try contents.next() { try receiver.take(piece[...]) }
            try receiver.commit()
            return bytes
        }
    }

    /// A step that has mounted the cache.
    private final class Step {
        let name: String
        let place: StagePlace
        let mounted: MountedSnapshot

        init(_ name: String, _ place: StagePlace, _ mounted: MountedSnapshot) {
            self.name = name
            self.place = place
            self.mounted = mounted
        }

        deinit { place.remove() }

        private var root: String { get throws { try mounted.root.hostPath(of: "/") } }

        /// Each word is `PATH=CONTENT`, or `PATH!` to remove it.
        func write(_ words: String) throws {
            for word in words.split(separator: " ") {
                let parts = word.split { $0 == "=" || $0 == "!" }
                let file = URL(filePath: try root).appending(path: parts[0])
                guard parts.count == 2 else {
                    try FileManager.default.removeItem(at: file)
                    continue
                }
                try FileManager.default.createDirectory(
                    at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
                try Data(parts[1].utf8).write(to: file)
            }
        }

        var files: String {
            get throws {
                try FileManager.default.subpathsOfDirectory(atPath: root).sorted().compactMap { path in
                    (try? String(contentsOfFile: root + "/" + path, encoding: .utf8)).map { "\(path)=\($0)" }
                }.joined(separator: " ")
            }
        }

        @discardableResult
        func commit(audience: BlobDigest? = nil, hasSecrets: Bool = false) throws -> MountSnapshot? {
            let outcome = MountedSnapshot.Outcome(
                write: id(name), use: CacheMountUse(cache: cache, step: id(name.prefix(1))), hasSucceeded: true,
                hasSecrets: hasSecrets, audience: audience)
            return try mounted.commit(InputStep(name: name, build: name, variables: []), outcome)
        }
    }

    private static let cache = id("x")

    private let scratch: Scratch
    private let (a, b): (HostCacheMounts, HostCacheMounts)

    init() throws {
        scratch = try Scratch()
        a = HostCacheMounts(store: try Store(root: FilePath(scratch.path).appending("a")))
        b = HostCacheMounts(store: try Store(root: FilePath(scratch.path).appending("b")), peers: Peer(source: a))
    }

    private static func id(_ name: some StringProtocol) -> BlobDigest { BlobDigest(of: Array(name.utf8)) }

    private static func request(_ writes: [String] = [], generation: Int64 = 0) -> CacheMountRequest {
        var need = CacheMountNeed(
            cache: cache, writes: writes.map { id($0) }, generation: generation)
        need.holders = ["a"]
        return CacheMountRequest(partition: "", directory: cache, need: need)
    }

    /// Starts a run. The first letter of its name is its step.
    private func start(
        _ name: String, _ request: CacheMountRequest = request(), on host: HostCacheMounts? = nil,
        sharing: CacheMountSharing = .shared
    ) async throws -> Step {
        let records = (host ?? a).records
        var request = request
        request.step = Self.id(name.prefix(1))
        let place = try StagePlace(in: records.store, mountPoints: MountPoints())
        let mounted = try await MountedSnapshot(
            CacheMounts.Request(id: "x", sharing: sharing), of: SnapshotStore(for: request, records), isWritable: true,
            isCold: false, in: place)
        return Step(name, place, mounted)
    }

    /// Returns the files that the run has found.
    @discardableResult
    private func run(_ name: String, _ words: String, needing writes: String..., on host: HostCacheMounts? = nil)
        async throws -> String
    {
        let step = try await start(name, Self.request(writes), on: host)
        let found = try step.files
        try step.write(words)
        try step.commit()
        return found
    }

    /// Both runs start from the same snapshot.
    private func runAtOnce(_ own: String, _ other: String, as names: [String] = ["a1", "b1"]) async throws {
        let steps = [try await start(names[0]), try await start(names[1])]
        for (step, words) in zip(steps, [own, other]) {
            try step.write(words)
            try step.commit()
        }
    }

    /// Returns what the first run's step finds afterwards.
    private func overlap(_ own: String, _ other: String) async throws -> String {
        try await runAtOnce(own, other)
        return try await run("a2", "")
    }

    private var layers: [URL] {
        let folder = a.records.store.cacheFolder
        let root = URL(filePath: folder.path.appending(CacheMountDirectory.name(of: Self.cache)).string)
        return folder.layers(of: Self.cache).map { root.appending(path: $0.hex) }
    }

    @Test func `keep nothing of a step that did not succeed`() async throws {
        try await run("a1", "kept=1")
        try await start("a2").write("kept=2 partial=1")
        #expect(try await run("a3", "") == "kept=1" && layers.count == 1)
    }

    @Test func `give a reader its writer's files and its own additions`() async throws {
        try await run("w1", "changed=w removed=w dir/removed=w replaced/file=w")
        try await run("r1", "changed=r removed! dir! replaced! replaced=r added=r", needing: "w1")
        try await run("w2", "changed=2 other=2")
        #expect(try await run("r2", "", needing: "w1") == "added=r changed=w dir/removed=w removed=w replaced/file=w")
    }

    @Test func `give a step nothing else in place of its writer's`() async throws {
        try await run("w1", "file=1")
        await #expect(throws: CacheMountUnavailable.self) { try await run("r1", "", needing: "lost") }
    }

    @Test(arguments: [
        ("one=a", "two=b", "db/file=0 old=0 one=a two=b"),
        ("new/one=a new/same=x", "new/two=b new/same=x old!", "db/file=0 new/one=a new/same=x new/two=b"),
        (
            "db/file=a db/journal=a db/own=a", "db/file=b db/journal=b two=b",
            "db/file=a db/journal=a db/own=a old=0 two=b"
        ),
        ("db/journal=a", "db! two=b", "db/file=0 db/journal=a old=0"),
        ("old=a", "old=b db/two=b", "db/file=0 old=a"),
    ])
    func `merge runs that overlapped, but no directory with a conflict`(own: String, other: String, merged: String)
        async throws
    {
        try await run("c1", "db/file=0 old=0")
        #expect(try await overlap(own, other) == merged)
    }

    @Test(arguments: [
        "db/old=b", "db/old!", "db/sub/old=b", "db/sub!", "db/journal=b", "db/sub/new=b", "db/new/file=b",
    ])
    func `merge nothing if that would leave out a change that only one run has made`(update: String) async throws {
        try await run("c1", "db/file=0 db/old=0 db/sub/old=0")
        #expect(
            try await overlap("db/file=a", "db/file=b a/stamp=b z=b \(update)") == "db/file=a db/old=0 db/sub/old=0")
        let own = try await run("b2", "")
        #expect(own.hasPrefix("a/stamp=b db/file=b") && own != "a/stamp=b db/file=b db/old=0 db/sub/old=0 z=b")
    }

    @Test(
        arguments: [CacheMountSharing.private, .locked],
        [("db/file=b", "db/file=a"), ("db/more=b", "db/file=a db/more=b stamp=b")])
    func `that are not shared are merged whole or not at all`(
        sharing: CacheMountSharing, runs: (other: String, merged: String)
    ) async throws {
        try await runAtOnce("db/file=a", "\(runs.other) stamp=b")
        #expect(try await start("a2", sharing: sharing).files == runs.merged)
    }

    @Test func `try no merge again that has failed, however far both sides go on`() async throws {
        _ = try await overlap("db/file=a", "db/file=b db/more=b stamp=b")
        // From now on a try would succeed.
        try await run("b2", "db/file=a")
        for number in 3...30 {
            #expect(try await run("a\(number)", "") == "db/file=a")
            try await run("b\(number)", "")
        }
        try await runAtOnce("one=1", "two=2", as: ["a31", "a32"])
        #expect(try await run("a33", "") == "db/file=a one=1 two=2")
    }

    @Test(arguments: [false, true])
    func `tolerate a conflict only while the snapshot of the fork is there`(isLost: Bool) async throws {
        try await run("c0", "first=0")
        try await run("c1", "db/file=0")
        try await runAtOnce("db/file=a", "db/file=b stamp=b")
        if isLost { try a.records.update(Self.request().key) { $0.remove { $0.id == Self.id("c1") } } }
        #expect(try await run("a2", "") == "db/file=a first=0" + (isLost ? "" : " stamp=b"))
    }

    @Test func `leave each step its own files after a conflict at the root`() async throws {
        #expect(try await overlap("file=a", "file=b") == "file=a")
        #expect(try await run("b2", "") == "file=b")
    }

    @Test func `stay few layers deep, with the same files`() async throws {
        try await run("a0", (0..<200).map { "base/\($0)=0" }.joined(separator: " "))
        for number in 1...30 { try await run("a\(number)", "base/\(number)! last=\(number) new/\(number)=1") }
        let step = try await start("a31")
        let expected = ([0] + (31..<200)).map { "base/\($0)=0" } + ["last=30"] + (1...30).map { "new/\($0)=1" }
        #expect(Set(try step.files.split(separator: " ").map(String.init)) == Set(expected))
        #expect(try #require(step.mounted.start.files).leases.count <= 8)
    }

    @Test func `that are locked are awaited, until the wait is cancelled`() async throws {
        var first: Step? = try await start("a1", sharing: .locked)
        await withThrowingTaskGroup(of: String.self) { group in
            // It runs up to its first suspension, so it has found the mount locked before the test goes on.
            group.addImmediateTask { try await start("b1", sharing: .locked).files }
            group.cancelAll()
            await #expect(throws: CancellationError.self) { try await group.next() }
        }
        try await withThrowingTaskGroup(of: String.self) { group in
            group.addImmediateTask { try await start("c1", sharing: .locked).files }
            try first?.write("file=1")
            try first?.commit()
            first = nil
            let second = try await group.next()
            #expect(second == "file=1")
        }
    }

    @Test func `that another program has changed are given to no step`() async throws {
        try await run("w1", "file=1")
        try Data("22".utf8).write(to: layers[0].appending(path: "file"))
        await #expect(throws: CacheMountUnavailable.self) { try await run("r1", "", needing: "w1") }
        #expect(try await run("w2", "") == "")
    }

    @Test func `begin empty in a new generation, and leave a running build its own`() async throws {
        try await run("w1", "broken=1")
        _ = a.answer(CacheMountQuery(items: [.init(cache: Self.cache, writes: [], generation: 1)]), for: "")
        #expect(try await run("w2", "") == "")
        #expect(try await run("r1", "", needing: "w1") == "broken=1")
        await #expect(throws: CacheMountUnavailable.self) {
            _ = try await start("r2", Self.request(["w1"], generation: 1))
        }
    }

    @Test func `may be exported only if all their steps had one audience, and keep the mark of a secret`() async throws
    {
        let (ours, theirs) = (Self.id("ours"), Self.id("theirs"))
        #expect(try await start("a1").commit(audience: ours)?.audiences == [ours])
        #expect(try await start("a2").commit(audience: ours)?.audiences == [ours])
        let (open, secret) = (try await start("a3"), try await start("b1"))
        try open.commit(audience: ours)
        try secret.write("key=1")
        try secret.commit(audience: theirs, hasSecrets: true)
        let merged = try #require(try await start("a4").commit(audience: ours))
        #expect(merged.audiences.isEmpty && merged.hasSecrets)
        _ = try await b.obtain(Self.request(["a4"]))
        #expect(try b.local(Self.request(["a4"]))?.hasSecrets == true && !b.mayExport(Self.request(["a4"]), to: ours))
    }

    @Test func `move as a difference, also while a step runs, and replace no other`() async throws {
        try await run("w1", "one=111 gone=1")
        try await run("o1", "own=1", on: b)
        #expect(try await b.obtain(Self.request(["w1"]))?.bytes == 3)
        try await run("w2", "two=22 gone!")
        let running = try await start("w3")
        try running.write("half=1")
        #expect(try await b.obtain(Self.request(["w2"]))?.bytes == 2)
        #expect(try await run("r1", "", needing: "w1", on: b) == "gone=1 one=111")
        #expect(try await run("r2", "", needing: "w2", on: b) == "one=111 two=22")
        #expect(try await run("r3", "", needing: "o1", on: b) == "own=1")
        withExtendedLifetime(running) {}
    }

    @Test func `adopt a directory that was never tracked, for steps without writers`() async throws {
        let folder = URL(filePath: try a.records.store.prepareCaches().appending(Self.cache.hex).string)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        try Data("1".utf8).write(to: folder.appending(path: "old"))
        #expect(try await run("w1", "") == "old=1")
    }

    @Test func `are recorded as they were written`() async throws {
        try await run("w1", "file=1")
        try await run("r1", "file=2", needing: "w1")
        var record = SnapshotRecord(key: CacheMountKey(cache: Self.cache, partition: "ci"))
        record.snapshots = try a.records.update(Self.request().key) { $0 }
        record.snapshots.generation = 2
        record.snapshots.all[1].audiences = [Self.cache]
        record.snapshots.all[1].hasSecrets = true
        record.snapshots.all[1].refused = [Self.id("b1")]
        record.snapshots.all[1].actors = .init(clients: ["ann:1", "bob:2"], nodes: ["a:3"])
        record.snapshots.all[0].actors = .init(nodes: ["a:3"])
        record.snapshots.all[0].unconfirmed = [Array("./a".utf8), [46, 47, 255]]
        record.snapshots.all[0].isForeign = true
        #expect(try SnapshotRecord(encoded: record.encoded) == record)
        for count in record.encoded.indices {
            #expect(throws: (any Error).self) { try SnapshotRecord(encoded: Array(record.encoded.prefix(count))) }
        }
    }
}
