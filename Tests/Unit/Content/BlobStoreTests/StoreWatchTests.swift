// What a store holds, as it is told: everything at first, then what came and went, whoever brought or took it.
import Digests
import Foundation
import Layers
import Linux
import SystemPackage
import Testing

@testable import BlobStore

@Suite(Privilege.trait) struct `What a store holds` {
    private static let big = [UInt8](repeating: 7, count: Int(StoreWatch.blobBytesMin))

    private func blob(_ bytes: [UInt8], in store: Store) throws -> StoreWatch.Item {
        .blob(try store.blobs.write { try $0.append(bytes) }.digest)
    }

    @Test func `is told whole at first`() throws {
        let scratch = try Scratch()
        let layer = try scratch.adopt(["f": "1"])
        let step = StageDigest(of: ["a"])
        try scratch.store.steps.write(step, [1])
        let blob = try blob(Self.big, in: scratch.store)
        _ = try self.blob([1], in: scratch.store)
        try scratch.write("store/layers/notes", "no layer")
        let news = try StoreWatch(scratch.store).news()
        #expect(Set(news.held) == [.layer(layer.diffID), .step(step), blob])
        #expect(news.dropped == [])
    }

    @Test func `is told as it comes and goes, by any process`() throws {
        let scratch = try Scratch()
        let watch = StoreWatch(scratch.store)
        #expect(try watch.news() == StoreWatch.News())
        let other = try Store(root: scratch.store.root)
        let (step, layer) = (StageDigest(of: ["a"]), try scratch.adopt(["f": "1"]))
        try other.steps.write(step, [1])
        let blob = try blob(Self.big, in: other)
        try other.events.flush()
        #expect(Set(try watch.news().held) == [.step(step), .layer(layer.diffID), blob])
        #expect(try watch.news() == StoreWatch.News())
        try other.steps.write(step, [2])
        #expect(try watch.news() == StoreWatch.News(), "written anew")
        try other.steps.remove(step)
        try other.steps.write(step, [3])
        #expect(try watch.news() == StoreWatch.News(), "gone and back between two looks")
        try other.layers.remove(layer.diffID)
        try other.steps.remove(step)
        let news = try watch.news()
        #expect(news.held == [] && Set(news.dropped) == [.layer(layer.diffID), .step(step)])
        try other.close()
    }

    /// Its files may not have survived the restart.
    @Test func `is a layer of before a restart once somebody looked at it`() throws {
        let scratch = try Scratch()
        let layer = try scratch.adopt(["f": "1"])
        try scratch.store.layers.change(layer.diffID) { $0.unsyncedIn = "earlier" }
        let watch = StoreWatch(scratch.store)
        #expect(try watch.news() == StoreWatch.News())
        let other = try Store(root: scratch.store.root)
        #expect(other.layers.contains(layer.diffID))
        try other.events.flush()
        #expect(try watch.news() == StoreWatch.News(held: [.layer(layer.diffID)]))
        #expect(try watch.news() == StoreWatch.News())
        try other.close()
    }

    @Test func `is told when a cleaner has taken it`() throws {
        let scratch = try Scratch()
        let watch = StoreWatch(scratch.store)
        let blob = try blob(Self.big, in: scratch.store)
        #expect(try watch.news().held == [blob])
        _ = try StoreCleaner(scratch.store, owners: []) { _ in [] }.clean(CleaningRequest(budget: 0))
        #expect(try watch.news() == StoreWatch.News(dropped: [blob]))
    }

    @Test func `is told when another program has removed it`() throws {
        let scratch = try Scratch()
        let (watch, layer) = (StoreWatch(scratch.store), try scratch.adopt(["f": "1"]).diffID)
        #expect(try watch.news().held == [.layer(layer)])
        try TreeRemoval.remove(scratch.store.layers.folder(of: layer))
        #expect(try watch.news() == StoreWatch.News(dropped: [.layer(layer)]))
    }

    @Test(arguments: [false, true]) func `is known also when events were lost`(withIndex: Bool) throws {
        let scratch = try Scratch()
        let watch = StoreWatch(scratch.store)
        let (gone, step) = (StageDigest(of: ["gone"]), StageDigest(of: ["last"]))
        try scratch.store.steps.write(gone, [1])
        #expect(try watch.news().held == [.step(gone)])
        if withIndex { try TreeRemoval.remove(scratch["store/index"]) } else { try scratch.store.steps.remove(gone) }
        try scratch.store.steps.write(step, [1])
        if !withIndex { try scratch.store.execute("DELETE FROM events WHERE turn < 3") }
        #expect(try watch.news() == StoreWatch.News(held: [.step(step)], dropped: [.step(gone)]))
        #expect(try watch.news() == StoreWatch.News())
    }
}
