// A node passes records on with their producers' signatures, and drops them when a producer is revoked.
import BlobStore
import Digests
import MeshProtocol
import RPC
import Stages
import SystemPackage
import TestSupport
import Testing

@testable import Executor
@testable import RemoteExecution

@Suite(.tags(.io)) struct `Results in a node's store` {
    private static let step = StepRecord(layer: nil, on: .anything, reading: [nil, BlobDigest(of: [3])])
    private static let digest = StageDigest(of: ["step"])
    private static let ci = StepScope(partition: "ci")
    private static let release = StepScope(partition: "release", trusted: ["ci"])

    private let makers: Makers
    private let maker: StepVerdicts
    private let temporary: TemporaryStore

    init() throws {
        makers = try Makers()
        maker = makers.verdicts(try makers.signer("maker"))
        temporary = try TemporaryStore()
    }

    private func store(of name: String) throws -> StepStore {
        StepStore(store: temporary.store, witness: makers.verdicts(try makers.signer(name)))
    }

    private func given(_ steps: StepStore, to scope: StepScope) -> StepRecord? {
        steps.records([Self.digest], by: scope)[Self.digest]
    }

    private var signed: StepRecord {
        Self.step.signed(maker.statement(of: Self.step, as: Self.digest, for: "ci"))
    }

    @Test func `go from hand to hand with their maker's statement`() throws {
        let (signed, steps) = (signed, try store(of: "taker"))
        try steps.save(signed, as: Self.digest, by: Self.ci)
        #expect(given(steps, to: Self.ci) == signed)
        #expect(given(steps, to: StepScope(partition: "other")) == nil)
        // A class that reuses those of another keeps them in its own name, and still says for whom they were made.
        let taken = try #require(given(steps, to: Self.release))
        try steps.save(taken, as: Self.digest, by: Self.release)
        #expect(given(steps, to: Self.release) == signed)
        let words = try CachedSteps(encoded: CachedSteps(steps: [Self.digest: taken]).encoded)
        let client = makers.verdicts(nil)
        #expect(client.refusal(of: try #require(words.steps[Self.digest]), as: Self.digest, from: "taker") == nil)
    }

    @Test func `are not those of a class that is trusted no more`() throws {
        let steps = try store(of: "taker")
        try steps.save(signed, as: Self.digest, by: Self.release)
        #expect(given(steps, to: Self.release) != nil)
        #expect(given(steps, to: StepScope(partition: "release")) == nil)
    }

    @Test func `fall when their maker is denied`() throws {
        let steps = try store(of: "taker")
        try steps.save(signed, as: Self.digest, by: Self.ci)
        try makers.deny("name maker broken into\n")
        #expect(given(steps, to: Self.ci) == nil)
        // Made again here, it is this node's.
        let own = makers.verdicts(try makers.signer("taker")).statement(of: Self.step, as: Self.digest, for: "ci")
        try steps.save(Self.step.signed(own), as: Self.digest, by: Self.ci)
        #expect(given(steps, to: Self.ci)?.statement == own)
    }

    /// A lookup calls its witness after it has read the record. This one then removes the record, as an eviction may.
    private struct EvictingWitness: StepSigner {
        let evict: @Sendable () -> Void

        func statement(of step: StepRecord, as digest: StageDigest, for partition: String) -> StepSignature? {
            nil
        }

        func stillBelieves(_ record: StepRecord) -> Bool {
            evict()
            return true
        }

        func signer(of statement: StepSignature) -> String? { nil }
        func revoked(among actors: [String]) -> String? { nil }
        var actor: String? { nil }
    }

    @Test func `may be evicted during a lookup`() throws {
        let (signed, store) = (signed, temporary.store)
        let witness = EvictingWitness { try? store.steps.remove(Self.ci.key(of: Self.digest)) }
        let steps = StepStore(store: store, witness: witness)
        try steps.save(signed, as: Self.digest, by: Self.ci)
        #expect(given(steps, to: Self.ci) == signed)
        #expect(given(steps, to: Self.ci) == nil)
    }

    @Test func `that nobody signed are of use to a host that builds for itself`() throws {
        try temporary.store.steps.write(Self.ci.key(of: Self.digest), Array("details\nempty any none".utf8))
        #expect(given(try store(of: "taker"), to: Self.ci) == nil)
        let alone = StepStore(store: temporary.store, witness: nil)
        #expect(given(alone, to: Self.ci) == StepRecord(layer: nil, on: .anything, reading: [nil]))
    }

    @Test func `are never replaced by one from an earlier refresh`() throws {
        let steps = StepStore(store: temporary.store, witness: nil)
        let records = [5, 7, 0, 6].map { StepRecord(layer: nil, on: .anything, refreshedAt: $0) }
        for record in records { try steps.save(record, as: Self.digest, by: .owner) }
        #expect(given(steps, to: .owner) == records[1])
    }

    @Test func `without their layer are no hits, and still outdate older ones`() throws {
        let steps = StepStore(store: temporary.store, witness: nil)
        let lost = LayerID(diffID: BlobDigest(of: [1]), byteCount: 9)
        try steps.save(Self.step, as: Self.digest, by: .owner)
        try steps.save(StepRecord(layer: lost, on: .anything), as: Self.digest, by: .owner)
        #expect(given(steps, to: .owner) == Self.step)
        try steps.save(StepRecord(layer: lost, on: .anything, refreshedAt: 5), as: Self.digest, by: .owner)
        #expect(given(steps, to: .owner) == nil)
        #expect(StepChoice(steps.candidates(for: [Self.digest], by: .owner)).refreshedAt == 5)
    }

    @Test func `are outdated by a refresh that the mesh knows under any of their keys`() throws {
        let log = RefreshLog(at: temporary.store.root.appending("refreshes"))
        let steps = StepStore(store: temporary.store, witness: makers.verdicts(nil), refreshes: log)
        var (old, refresh) = (signed, StepRecord(layer: nil, on: .anything, refreshedAt: 5))
        old.keys = [Self.digest, StageDigest(of: ["content"])]
        refresh.keys = [StageDigest(of: ["another commit"]), old.keys[1]]
        try steps.save(old, as: Self.digest, by: Self.ci)
        steps.noteRefresh(by: refresh, in: Self.release)
        #expect(given(steps, to: Self.ci) == old && given(steps, to: Self.release) == nil)
        steps.noteRefresh(by: refresh, in: Self.ci)
        #expect(given(steps, to: Self.ci) == nil)
        old.refreshedAt = StepChoice(steps.candidates(for: [Self.digest], by: Self.ci)).refreshedAt
        try steps.save(old, as: Self.digest, by: Self.ci)
        #expect(given(steps, to: Self.ci)?.refreshedAt == 5)
    }

    @Test func `of a reused class do not hide a refresh whose layer is lost`() throws {
        let steps = try store(of: "taker")
        try steps.save(signed, as: Self.digest, by: Self.ci)
        let lost = StepRecord(
            layer: LayerID(diffID: BlobDigest(of: [1]), byteCount: 9), on: .anything, refreshedAt: 5)
        let statement = maker.statement(of: lost, as: Self.digest, for: "release")
        try steps.save(lost.signed(statement), as: Self.digest, by: Self.release)
        #expect(given(steps, to: Self.release) == nil && given(steps, to: Self.ci) != nil)
    }

    @Test func `are written and read as they are`() {
        let statement = StepSignature(certificate: [0, 255], partition: "a class", madeAt: -1, signature: [])
        let layer = LayerID(diffID: BlobDigest(of: [1]), byteCount: 9)
        for base in [StepBase.anything, .chain(nil), .chain(BlobDigest(of: [2]))] {
            let step = StepRecord(layer: base == .anything ? nil : layer, on: base, reading: [nil])
            for statement in [nil, statement] {
                let record = step.signed(statement).stored
                #expect(StepRecord(stored: record) == step.signed(statement))
                #expect(StepStore.layers(ofRecord: record) == (step.layer.map { [$0.diffID] } ?? []))
            }
        }
        for text in ["", "signed", "signed x 00 00 ci", "signed 1 0 00 ci", "signed 1 00 00", "said 1 00 00 ci"] {
            #expect(StepRecord(stored: Array("details\nempty any\n\(text)".utf8)) == nil, "\(text)")
        }
    }
}
