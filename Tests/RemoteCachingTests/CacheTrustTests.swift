// Which entries count without a mesh, for a mesh's client, and for a node.
import Digests
import Executor
import Stages
import Testing

@testable import RemoteCaching

/// Its signature is the signed text itself.
private struct PlainWitness: StepWitness {
    let name: String

    func statement(of step: StepRecord, as digest: StageDigest, for buildClass: String) -> StepStatement? {
        let text = StepStatement.text(of: step, as: digest, buildClass: buildClass, maker: name, madeAt: 0)
        return StepStatement(certificate: Array(name.utf8), buildClass: buildClass, madeAt: 0, signature: text)
    }

    func stillBelieves(_ statement: StepStatement) -> Bool { true }
}

@Suite struct `Trust in a remote cache` {
    private static let check: CacheTrust.Check = { record, key, buildClass in
        record.statement == PlainWitness(name: "node").statement(of: record, as: key, for: buildClass)
    }

    private var client: CacheTrust { .client(Self.check) }
    private var node: CacheTrust { .node(Self.check, PlainWitness(name: "node")) }
    private var signed: CacheEntry { CacheEntry(buildClass: "ci", results: [result()], blobs: [Sample.blob("a")]) }

    private func result(by name: String = "node", for buildClass: String = "ci") -> CachedResult {
        let statement = PlainWitness(name: name).statement(of: Sample.step("a"), as: Sample.key("a"), for: buildClass)
        return CachedResult(keys: [Sample.key("a")], record: Sample.step("a").signed(statement))
    }

    private func sealed(_ entry: CacheEntry, by name: String = "node") -> CacheEntry {
        var copy = entry
        copy.seal = CacheTrust.node(Self.check, PlainWitness(name: name)).seal(of: entry)
        return copy
    }

    @Test func `needs no signature without a mesh`() {
        for entry in [Sample.entry(), Sample.mount] {
            #expect(CacheTrust.writers.accepts(entry))
            #expect(CacheTrust.writers.vouches(for: entry))
        }
    }

    @Test func `outlasts a later use of a sealed entry`() throws {
        var used = sealed(signed)
        used.usedAt = 100
        let manifest = try Sample.manifest(of: used)
        let entry = try #require(CacheEntry(manifest))
        #expect(node.accepts(entry))
        #expect(client.accepts(entry))
        #expect(client.vouches(for: entry))
    }

    @Test func `needs each result signed for each of its keys and for the class`() {
        let aliased = CachedResult(keys: [Sample.key("a"), Sample.key("b")], record: result().record)
        for bad in [Sample.entry().results[0], result(by: "revoked"), result(for: "forks"), aliased] {
            for results in [[bad], [result(), bad]] {
                let entry = sealed(CacheEntry(buildClass: "ci", results: results, blobs: signed.blobs))
                #expect(!client.accepts(entry))
                #expect(!node.accepts(entry))
            }
        }
    }

    @Test func `covers blobs only under a good seal`() {
        var swapped = sealed(signed)
        swapped.blobs = [CacheBlob(Sample.digest("a"), digest: Sample.digest("other"), size: 10)]
        for entry in [signed, sealed(signed, by: "revoked"), swapped] {
            #expect(client.accepts(entry))
            #expect(!client.vouches(for: entry))
            #expect(!node.accepts(entry))
        }
    }

    @Test func `gives a mount only to nodes, and only for its class`() {
        let entry = sealed(Sample.mount)
        let moved = CacheEntry(buildClass: "release", mount: entry.mount, blobs: entry.blobs, seal: entry.seal)
        #expect(node.accepts(entry))
        #expect(!client.accepts(entry))
        #expect(!node.accepts(Sample.mount))
        #expect(!node.accepts(moved))
    }
}
