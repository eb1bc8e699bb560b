// Which entries count without a mesh, for a mesh's client, and for a node.
import Digests
import Executor
import Stages
import Testing

@testable import RemoteCaching

/// Its signature is the signed text itself.
private struct PlainWitness: StepSigner {
    let name: String

    func statement(of step: StepRecord, as digest: StageDigest, for partition: String) -> StepSignature? {
        let text = StepSignature.text(of: step, as: digest, partition: partition, maker: name, madeAt: 0)
        return StepSignature(certificate: Array(name.utf8), partition: partition, madeAt: 0, signature: text)
    }

    func stillBelieves(_ record: StepRecord) -> Bool { true }
    func signer(of statement: StepSignature) -> String? { nil }
    func revoked(among actors: [String]) -> String? { nil }
    var actor: String? { nil }
}

@Suite struct `Trust in a remote cache` {
    private static let check: RemoteCacheTrust.Check = { record, key, partition in
        record.statement == PlainWitness(name: "node").statement(of: record, as: key, for: partition)
    }

    private var client: RemoteCacheTrust { .client(Self.check) }
    private var node: RemoteCacheTrust { .node(Self.check, PlainWitness(name: "node")) }

    private func signed(by name: String = "node", for partition: String = "ci") -> RemoteCacheEntry {
        let statement = PlainWitness(name: name).statement(of: Sample.step("a"), as: Sample.key("a"), for: partition)
        var entry = Sample.entry()
        entry.updateRecord { $0.statement = statement }
        return entry
    }

    private func sealed(_ entry: RemoteCacheEntry, by name: String = "node") -> RemoteCacheEntry {
        var copy = entry
        copy.seal = RemoteCacheTrust.node(Self.check, PlainWitness(name: name)).seal(of: entry, for: "ci")
        return copy
    }

    @Test func `needs no signature without a mesh`() {
        for entry in [Sample.entry(), Sample.mount] {
            #expect(RemoteCacheTrust.writers.accepts(entry, of: "ci"))
            #expect(RemoteCacheTrust.writers.vouches(for: entry, of: "ci"))
        }
    }

    @Test func `outlasts a later use of a sealed entry`() throws {
        var used = sealed(signed())
        used.usedAt = 100
        let entry = try #require(RemoteCacheSegment(encoded: RemoteCacheSegment([used]).encoded[...])).entries[0]
        #expect(node.accepts(entry, of: "ci"))
        #expect(client.accepts(entry, of: "ci"))
        #expect(client.vouches(for: entry, of: "ci"))
    }

    @Test func `needs a result signed for each of its keys and for the class`() {
        var aliased = signed()
        aliased.keys.append(Sample.key("b"))
        for bad in [Sample.entry(), signed(by: "revoked"), signed(for: "forks"), aliased] {
            #expect(!client.accepts(sealed(bad), of: "ci"))
            #expect(!node.accepts(sealed(bad), of: "ci"))
        }
    }

    @Test func `covers blobs and refreshes only under a good seal`() {
        var (swapped, refreshed) = (sealed(signed()), sealed(signed()))
        swapped.blobs = [RemoteCacheBlob(Sample.digest("a"), digest: Sample.digest("other"), size: 10)]
        refreshed.updateRecord { $0.refreshedAt = 1 }
        for entry in [signed(), sealed(signed(), by: "revoked"), swapped, refreshed] {
            #expect(client.accepts(entry, of: "ci"))
            #expect(!client.vouches(for: entry, of: "ci"))
            #expect(!node.accepts(entry, of: "ci"))
        }
    }

    @Test func `gives an omitted step only to clients`() {
        #expect(client.accepts(signed().omitting, of: "ci"))
        #expect(!node.accepts(sealed(signed().omitting), of: "ci"))
    }

    @Test func `gives a mount only to nodes, and only for its class`() {
        let entry = sealed(Sample.mount)
        #expect(node.accepts(entry, of: "ci"))
        #expect(!client.accepts(entry, of: "ci"))
        #expect(!node.accepts(Sample.mount, of: "ci"))
        #expect(!node.accepts(entry, of: "release"))
    }
}
