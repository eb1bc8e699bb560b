// A node's eviction: its watermarks, when it runs, and what requests and builds keep from it.
import Digests
import Layers
import Linux
import Synchronization
import SystemPackage
import Testing

@testable import BlobStore

private func disk(free: Int64) -> DiskSpace { DiskSpace(totalBytes: 1 << 50, freeBytes: free) }

@Suite struct `The watermarks` {
    @Test func `are shares of what the cache could have, up to a limit`() {
        let small = Watermarks.bytes(of: disk(free: 300), cached: 800, reserve: 100)
        #expect(small.freeAtHigh == 300 && small.freeAtLow == 500)
        #expect(small.excess(free: 300) == 0 && small.excess(free: 299) == 201)
        let huge = Watermarks.bytes(of: disk(free: 1 << 40), cached: 9 << 40, reserve: 5 << 30)
        #expect(huge.freeAtHigh == 25 << 30 && huge.freeAtLow == 45 << 30)
        #expect(Watermarks.low(ofBudget: 1_000) == 800 && Watermarks.low(ofBudget: 1_000 << 30) == 980 << 30)
    }

    @Test func `count what is about to be written, unless it can never fit`() {
        let marks = Watermarks.bytes(of: disk(free: 400), cached: 700, reserve: 100)
        #expect(marks.excess(free: 400, incoming: 350) == 450)
        #expect(marks.excess(free: 400, incoming: 1_101) == 0)
    }
}

@Suite struct `An eviction schedule` {
    private func schedule(after outcome: EvictionSchedule.Outcome) -> EvictionSchedule {
        var schedule = EvictionSchedule(reserve: 100)
        schedule.finish(outcome, startedAt: .zero, now: .zero)
        return schedule
    }

    @Test func `runs at the high watermark, and otherwise once a minute`() {
        let schedule = schedule(after: .init(disk: disk(free: 500), freeBytesAtHigh: 300))
        #expect(schedule.isDue(disk(free: 299), now: .zero))
        #expect(!schedule.isDue(disk(free: 300), now: .seconds(59)))
        #expect(schedule.isDue(disk(free: 300), now: .seconds(60)))
    }

    @Test func `samples less often only far from the watermarks and the reserve`() {
        let (short, long, margin) = (EvictionSchedule.shortInterval, Duration.seconds(1), Int64(4) << 30)
        var large = disk(free: 1 << 40)
        #expect(EvictionSchedule(reserve: 100).sampleInterval(large) == short, "before the first run")
        for (high, limit) in [(300, 300), (0, 100)] as [(Int64, Int64)] {
            let bytes = schedule(after: .init(disk: large, freeBytesAtHigh: high))
            #expect(bytes.sampleInterval(disk(free: margin + limit)) == short)
            #expect(bytes.sampleInterval(disk(free: margin + limit + 1)) == long)
        }
        let inodes = schedule(after: .init(disk: large, freeInodesAtHigh: 1_000))
        large.freeInodes = 501_000
        #expect(inodes.sampleInterval(large) == short)
        large.freeInodes += 1
        #expect(inodes.sampleInterval(large) == long)
    }

    @Test func `measures a stale size again, in at most a tenth of the time`() {
        var schedule = EvictionSchedule(reserve: 100)
        schedule.finish(.init(disk: disk(free: 500)), startedAt: .zero, now: .seconds(2))
        schedule.noteRelease(disk(free: 500))
        #expect(
            !schedule.isDue(disk(free: 500), now: .seconds(21)) && schedule.isDue(disk(free: 500), now: .seconds(22)))
    }

    @Test func `needs no run after a build while the store is far below its budget`() {
        for (lost, isDue) in [(Int64(0), false), (5 << 30, false), (6 << 30, true)] {
            var schedule = EvictionSchedule(reserve: 100)
            schedule.finish(.init(disk: disk(free: 50 << 30), budgetLeft: 10 << 30), startedAt: .zero, now: .zero)
            schedule.noteRelease(disk(free: 50 << 30 - lost))
            #expect(schedule.isDue(disk(free: 50 << 30 - lost), now: .seconds(5)) == isDue)
        }
    }

    @Test func `backs off after a run that could not help, until the reserve is reached`() {
        let schedule = schedule(after: .init(disk: disk(free: 200), freeBytesAtHigh: 300))
        #expect(!schedule.isDue(disk(free: 150), now: .zero) && schedule.isDue(disk(free: 150), now: .seconds(1)))
        #expect(schedule.isDue(disk(free: 99), now: .zero))
    }

    @Test func `says full only when eviction cannot help`() {
        let short = disk(free: 50)
        #expect(!schedule(after: .init(disk: disk(free: 500))).isFull(short, now: .zero))
        #expect(!schedule(after: .init(disk: short, hasFreed: true)).isFull(short, now: .zero))
        let busy = schedule(after: .init(disk: short, mayRecover: true))
        #expect(!busy.isFull(short, now: .seconds(29)) && busy.isFull(short, now: .seconds(30)))
        var full = schedule(after: .init(disk: short))
        #expect(full.isFull(short, now: .zero) && !full.isFull(disk(free: 100), now: .zero))
        full.observe(disk(free: 100))
        #expect(!full.isFull(short, now: .zero))
    }
}

@Suite(Privilege.trait) struct `An eviction` {
    private final class Build: Sendable {
        let isRunning = Mutex(true)

        var owner: LeaseOwner { LeaseOwner(id: "build") { self.isRunning.withLock { $0 } } }
    }

    /// With a reserve that no disk has.
    private func evict(_ store: Store, _ eviction: CleaningRequest.Eviction = .watermarks(incoming: 0)) throws {
        var request = CleaningRequest(reserve: 1 << 61, recentSeconds: 0)
        request.eviction = eviction
        let cleaner = StoreCleaner(store, owners: []) { _ in [] }
        #expect(try cleaner.clean(request, now: UnixTime.seconds + 10) {} != nil)
    }

    @Test func `spares a layer and its blob until their build ends`() async throws {
        let (scratch, build) = (try Scratch(), Build())
        let store = scratch.store
        let (used, unused) = (try scratch.adopt(["a": "1"]).diffID, try scratch.adopt(["a": "2"]).diffID)
        let blob = try store.layers.compressed(used, cores: 1).digest
        try await store.pins.withScope(for: build.owner) { try store.pins.leaseLayers([used]) }
        try evict(store)
        #expect(store.layers.contains(used) && store.blobs.contains(blob) && !store.layers.contains(unused))
        build.isRunning.withLock { $0 = false }
        try evict(store)
        #expect(!store.layers.contains(used) && !store.blobs.contains(blob) && store.pins.count == 0)
        withExtendedLifetime(scratch) {}
    }

    @Test func `never takes what a running request uses`() async throws {
        let scratch = try Scratch()
        let (store, layer) = (scratch.store, try scratch.adopt(["a": "1"]).diffID)
        try await store.pins.withScope(for: Build().owner) {
            try store.pins.leaseLayers([layer])
            try evict(store, .runningBuilds)
        }
        #expect(store.layers.contains(layer))
        try evict(store, .runningBuilds)
        #expect(!scratch.store.layers.contains(layer))
    }

    @Test func `respects the leases of other processes`() throws {
        let scratch = try Scratch()
        let layer = try scratch.adopt(["a": "1"]).diffID
        try evict(Store(root: scratch.store.root), .everything)
        #expect(scratch.store.layers.contains(layer))
    }

    @Test func `finds what a killed process left without events, and looks at no other blob`() throws {
        let scratch = try Scratch()
        let (store, cleaner) = (scratch.store, StoreCleaner(scratch.store, owners: []) { _ in [] })
        var request = CleaningRequest()
        request.eviction = .watermarks(incoming: 0)
        func size() throws -> Int64? { try cleaner.clean(request)?.bytesBefore }
        #expect(try size() == 0)
        var killed: Store? = try Store(root: store.root)
        try killed?.blobs.write { try $0.append([UInt8](repeating: 1, count: 1 << 16)) }
        killed = nil
        #expect(try size() == 0)
        for area in try store.reapDead() { try area.remove() }
        #expect(try size() == 1 << 16)
    }

    @Test func `frees a disk that has no block left for its index`() async {
        await #expect(processExitsWith: .success) {
            try FullDisk.withSmallDisk { disk in
                let store = try Store(root: disk.appending("store"))
                let blobs = try (0..<UInt8(200)).map { byte in
                    try store.blobs.write { try $0.append([UInt8](repeating: byte, count: 8_192)) }.digest
                }
                try store.events.flush()
                let hold = try store.pins.hold([.blob(blobs[0])])
                _ = try? run("/bin/sh", "-c", "cat /dev/zero > $0/other 2>/dev/null", disk.string)
                #expect(store.freeBytes == 0)
                var request = CleaningRequest(reserve: 1 << 20, recentSeconds: 0)
                request.eviction = .watermarks(incoming: 0)
                _ = try StoreCleaner(store, owners: []) { _ in [] }.clean(request)
                #expect(store.freeBytes >= 1 << 20)
                #expect([0, 1, 199].map { store.blobs.contains(blobs[$0]) } == [true, false, true])
                withExtendedLifetime(hold) {}
            }
        }
    }

    @Test func `takes the records of steps without a layer`() throws {
        let (scratch, step) = (try Scratch(), StageDigest(of: ["step"]))
        try scratch.store.steps.write(step, [1])
        try evict(scratch.store)
        #expect(scratch.store.steps.read(step) == nil)
    }
}
