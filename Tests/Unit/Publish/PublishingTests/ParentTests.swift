// Stages that are built on others: what the ledger is asked of their parents, and what it hears of those that it did not know.
import Digests
import LedgerTesting
import Ledgers
import MeshSimulation
import Solver
import Testing

@testable import Publishing

@Suite struct `A stage on another one` {
    private static let (below, above) = ("a", "b")

    /// Each question costs a voter as much as many publications that share a transaction.
    @Test func `is published with one list of the ledger`() throws {
        let count = try CalmStory.tell { registry in
            let parent = try await SimulatedBuilder(calm: "a", registry).publish(CalmStory.order(Self.below)).0.id
            _ = try await SimulatedBuilder(calm: "b", registry).publish(CalmStory.order(Self.above, on: parent))
            return registry.world.lines.count { $0.hasSuffix(" b " + ToldLedger.listLine) }
        }
        #expect(count == 1)
    }

    @Test func `brings a parent into the ledger that the repo had before`() throws {
        let (parent, child, known) = try CalmStory.tell { registry in
            let (parent, image) = Self.stage(registry, "old")
            registry.put(image, at: parent)
            let order = CalmStory.order(Self.above, on: parent)
            let child = try await SimulatedBuilder(calm: "b", registry).publish(order).0.id
            return (parent, registry.ledger.find(child), registry.ledger.find(parent))
        }
        #expect(known?.origin == .tag && known?.state == .tagged)
        #expect(child?.parents.map(\.id) == [parent] && child?.state == .tagged)
    }

    @Test func `brings all into the ledger that it was made of`() throws {
        let (expected, child) = try CalmStory.tell { registry in
            let (parent, image) = Self.stage(registry, "old")
            let (source, copied) = Self.stage(registry, "older", of: "c")
            registry.put(image, at: parent)
            registry.put(copied, at: source)
            let order = CalmStory.order(Self.above, on: parent, from: source)
            let child = try await SimulatedBuilder(calm: "b", registry).publish(order).0.id
            return ([parent, source], registry.ledger.find(child))
        }
        #expect(child?.parents.map(\.id) == expected && child?.state == .tagged)
    }

    @Test func `is not published where a stage counts no more that it copied from`() throws {
        let isPublished = try CalmStory.tell { registry in
            let source = try await SimulatedBuilder(calm: "a", registry).publish(CalmStory.order(Self.below)).0.id
            let builder = SimulatedBuilder(calm: "b", registry)
            try await builder.agreement.records.reject(source, reason: "a layer of it is lost")
            return (try? await builder.publish(CalmStory.order(Self.above, from: source))) != nil
        }
        #expect(!isPublished)
    }

    /// Rejected by whoever did not live to say so in the repo, or overwritten there.
    @Test(arguments: [true, false]) func `is not published where its parent counts no more`(isRejected: Bool) throws {
        let (parent, rejected, tags) = try CalmStory.tell { registry in
            let (parent, image) = Self.stage(registry, "old")
            registry.put(image, at: parent)
            let (_, recorded) = isRejected ? (parent, image) : Self.stage(registry, "another")
            let bytes = registry.image(recorded)?.manifestBytes ?? []
            let publication = Publication(
                id: parent, nonce: "n", image: .init(manifestBytes: bytes, config: recorded, diffIDs: []),
                origin: .tag, state: .tagged)
            let list = try await registry.ledger.publications(of: parent.digest)
            _ = try await registry.ledger.append(publication, on: list.version, clock: registry.world.clock)
            if isRejected { try await registry.ledger.mark(publication, as: .rejected) }
            let builder = SimulatedBuilder(calm: "b", registry)
            var rejected: StageID?
            do {
                _ = try await builder.publish(CalmStory.order(Self.above, on: parent))
            } catch let error as RejectedParent {
                rejected = error.parent
            }
            return (parent, rejected, registry.listed())
        }
        // Whoever builds hears which one, and plans again without it.
        #expect(rejected == parent)
        #expect(tags.contains(parent.description + TagListing.rejectedSuffix))
    }

    /// It was cleaned away while the stage was made, and is back when the build ends; the ledger may have yet to hear of it.
    @Test(arguments: [true, false]) func `leaves a parent alone that came back`(isKnown: Bool) throws {
        let (state, tags) = try CalmStory.tell { registry in
            let builder = SimulatedBuilder(calm: "a", registry)
            let parent = try await builder.publish(CalmStory.order(Self.below)).0.id
            if !isKnown, let known = registry.ledger.find(parent) {
                try await registry.ledger.mark(known, as: .cleaned)
            }
            try await builder.agreement.records.reject(parent, reason: RejectedParent.reason)
            return (registry.ledger.find(parent)?.state, registry.listed())
        }
        let expected: Publication.State = isKnown ? .tagged : .cleaned
        #expect(state == expected)
        #expect(!tags.contains { $0.hasSuffix(TagListing.rejectedSuffix) })
    }

    /// An image that the registry has, and a name for it.
    private static func stage(
        _ registry: SimulatedRegistry, _ name: String, of stage: String = below
    ) -> (StageID, BlobDigest) {
        let bytes = Array(name.utf8)
        let digest = BlobDigest(of: bytes)
        let summary = StageSummary(
            manifestDigest: digest, configDigest: digest, createdAt: nil, byteCount: 1, labels: [:],
            diffIDs: [], boot: nil)
        registry.push(SimulatedRegistry.Image(summary: summary, manifestBytes: bytes))
        return (StageID(digest: StageDigest(of: [stage]), timestamp: registry.world.milliseconds), digest)
    }
}
