// When a host looks for stages that were cleaned away: once an hour for each repo.
import Digests
import Foundation
import Ledgers
import SystemPackage
import TestSupport
import Testing

@testable import BuildDriver

@Suite(.tags(.io)) struct `Times of sweeps` {
    @Test func `are an hour apart, for each repo, and the first is not at once`() throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "weft-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: folder) }
        let times = SweepTimes(ledger: FilePath(folder.path))
        let (shop, other) = (RepoID(name: "shop"), RepoID(name: "other"))
        #expect(try [shop, other, shop].map { try times.isDue($0, chance: 1) } == [false, false, false])
        for seconds in [-3_700.0, 3_700] {
            let file = folder.appending(path: "swept/\(shop)").path
            try FileManager.default.setAttributes(
                [.modificationDate: Date(timeIntervalSinceNow: seconds)], ofItemAtPath: file)
            #expect(try [shop, other, shop].map { try times.isDue($0, chance: 1) } == [true, false, false])
        }
    }

    /// Runners that are thrown away never build a second time.
    @Test func `are made by some hosts that build once, from the first record and from others`() throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "weft-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: folder) }
        let shop = RepoID(name: "shop")
        var places: [StageID?] = []
        for host in UInt64(0)..<128 {
            let times = SweepTimes(ledger: FilePath(folder.path).appending("\(host)"))
            if try times.isDue(shop, chance: host) { places.append(times.last(of: shop)) }
        }
        #expect(places.count == 4 && places.count { $0 == nil } == 2 && Set(places).count == 3)
    }

    @Test func `go on where the last one ended`() throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "weft-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: folder) }
        let times = SweepTimes(ledger: FilePath(folder.path))
        let (shop, last) = (RepoID(name: "shop"), StageID(digest: StageDigest(of: ["a"]), timestamp: 1))
        #expect(try !times.isDue(shop, chance: 1) && times.last(of: shop) == nil)
        try times.note(last, of: shop)
        let file = folder.appending(path: "swept/\(shop)").path
        try FileManager.default.setAttributes(
            [.modificationDate: Date(timeIntervalSinceNow: -3_700)], ofItemAtPath: file)
        #expect(try times.isDue(shop) && times.last(of: shop) == last)
        try times.note(nil, of: shop)
        #expect(times.last(of: shop) == nil)
    }

    /// Voters are looked for in the same time.
    @Test(.timeLimit(.minutes(1))) func `end when nobody answers`() async throws {
        let times = SweepTimes(ledger: FilePath(FileManager.default.temporaryDirectory.path))
        await #expect(throws: LedgerError.self) {
            try await times.look(at: RepoID(name: "shop"), timeMax: .milliseconds(1)) {
                try await Task.sleep(for: .seconds(86_400))
                return nil
            }
        }
    }
}
