// What another process's cleanup takes from the store of a running server.
import Digests
import Layers
import Linux
import SystemPackage
import Testing

@testable import BlobStore

@Suite(Privilege.trait) struct `A cleanup beside a server` {
    let scratch: Scratch

    init() throws {
        scratch = try Scratch()
        try scratch.store.pins.declareComplete()
    }

    private func freedKinds() throws -> Set<ItemKind> {
        let store = try Store(root: scratch.store.root)
        defer { try? store.close() }
        let cleaner = StoreCleaner(store, owners: []) { _ in [] }
        return Set(try #require(try cleaner.clean(CleaningRequest(budget: 0), now: UnixTime.seconds + 1) {}).freed.keys)
    }

    @Test func `takes a layer as soon as its last build has ended`() async throws {
        let pins = scratch.store.pins
        try await pins.withBuildScope {
            let layer = try scratch.adopt(["a": "1"]).diffID
            try await pins.withBuildScope { try pins.leaseLayers([layer]) }
            #expect(try freedKinds() == [])
        }
        #expect(try freedKinds() == [.layer])
    }

    @Test func `keeps recent items while another kind of process has the store`() async throws {
        _ = try await scratch.store.pins.withBuildScope { try scratch.adopt(["a": "1"]) }
        let other = try Store(root: scratch.store.root)
        #expect(try freedKinds() == [])
        try other.close()
        #expect(try freedKinds() == [.layer])
    }

    @Test func `takes unused contexts and clones, and nothing beside them`() throws {
        let copies = InputCopies(scratch.store)
        let clones = copies.home(of: "ann").appending("weft/remotes")
        let (context, clone) = (copies.newContextPath(), clones.appending(String(repeating: "a", count: 32) + ".git"))
        let others = [clones.appending("notes.git/HEAD"), scratch.store.work.temporaryPath("context")]
        for path in [context, clone.appending("HEAD")] + others {
            _ = try Kernel.ensureDirectoryAndParents(path.removingLastComponent(), mode: 0o700)
            try Disk.write([UInt8](repeating: 1, count: 8_192), to: path)
        }
        var uses = [try copies.use(.context, at: [context]), try copies.use(.clone, at: [clone])]
        #expect(try freedKinds() == [])
        uses.removeLast()
        #expect(try freedKinds() == [.clone])
        uses.removeLast()
        #expect(try freedKinds() == [.context])
        #expect(([context, clone] + others).filter { Disk.status($0) != nil } == others)
    }
}
