// A ledger made of another one's records: it has them as they were, and proves whose successor it is.
import Etcd
import EtcdTesting
import Ledgers
import TestSupport
import Testing

@Suite struct `The key of an epoch` {
    @Test func `proves it, and no other`() {
        let (key, before) = (EpochKey.draw(), EpochKey.draw())
        #expect(EpochKey.prove([key, before], EpochKey.epoch(of: before)))
        #expect(!EpochKey.prove([key], EpochKey.epoch(of: before)) && !EpochKey.prove([], ""))
        // Who only saw the epoch can't show its key.
        #expect(!EpochKey.prove([EpochKey.epoch(of: key)], EpochKey.epoch(of: key)))
        #expect(EpochKey.epoch(of: "a") == "7552118e170ef4ed6adefa9e00afd1bf")
    }
}

@Suite(
    .tags(.io), .enabled(if: RealCluster.isExpected, Comment(rawValue: RealCluster.missing)), .timeLimit(.minutes(5)))
struct `A ledger that is restored` {
    @Test func `has the records as they were, and is made once`() async throws {
        try await RealCluster.run { cluster in
            let client = try cluster.client()
            let publications = [Samples.publication("a"), Samples.publication("b", state: .tagged)]
            for _ in 0..<2 { try await MeshLedger.restore(publications, of: "h/r", to: client) }
            let epoch = EpochKey.epoch(of: "new")
            #expect(try await MeshLedger.initialise(client, epoch: epoch, keys: ["new", "old"]) == epoch)
            #expect(try await MeshLedger.keys(of: client) == ["new", "old"])
            let ledger = MeshLedger(client, epoch: epoch)
            #expect(try await ledger.repos() == ["h/r"])
            let page = try await ledger.repo(RepoID(name: "h/r")).page(after: nil)
            #expect(Set(page.publications) == Set(publications))
            await #expect(throws: LedgerError.self) {
                try await MeshLedger.restore(publications, of: "h/r", to: client)
            }
            try await client.shutdown()
        }
    }
}
