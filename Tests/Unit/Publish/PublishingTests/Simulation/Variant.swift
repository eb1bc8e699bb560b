// A build of one of several commits whose stages have equal digests and different inputs.
import Digests
import MeshSimulation
import Reports
import Solver
import Stages

@testable import Publishing

struct Variant: Hashable, Sendable {
    enum Mode: CaseIterable, Sendable {
        case recorded
        /// As werf and the first release build.
        case recordless
        case noCache
    }

    let number: Int
    var mode = Mode.recorded

    var commit: String { "commit-\(number)" }

    /// As the solver makes it.
    func order(_ name: String, on parent: StageID? = nil, listing: TagListing = TagListing()) -> PublishRequest {
        let digest = StageDigest(of: [name])
        let selection = Selection(
            inputs: mode == .recordless ? nil : BlobDigest(of: Array("\(name) at \(commit)".utf8)), parent: parent,
            supersedes: mode == .noCache ? listing.greatestTimestamp(of: digest) ?? 0 : nil)
        var labels = [StageLabel.commitName: commit]
        labels[StageLabel.parentName] = parent?.description
        labels[InputRecord.label] = selection.record(of: digest)?.text
        var order = PublishRequest(
            stage: StageIndex(image: 0, number: 0), title: StageTitle(image: "app", name: name, text: "", place: ""),
            digest: digest, content: StageContent(root: parent.map { .published($0) } ?? .scratch), labels: labels,
            parent: parent)
        order.selection = selection
        order.isCurrent = { [commit] in $0 == commit }
        return order
    }

    /// Chooses or publishes each stage on the one before it.
    func build(_ names: [String], _ builder: SimulatedBuilder) async throws -> [PublishedStage] {
        let listing = TagListing(try await builder.tags())
        var stages: [PublishedStage] = []
        for name in names {
            let order = order(name, on: stages.last?.id, listing: listing)
            var search = StageSearch(order, among: listing.candidates(of: order.digest))
            if let hit = try await search.next(reading: builder.describe) {
                stages.append(hit)
            } else {
                try await builder.registry.world.pass(longest: 500)
                stages.append(try await builder.publish(order).0)
            }
            check(stages[stages.count - 1], order, builder)
        }
        return stages
    }

    private func check(_ stage: PublishedStage, _ order: PublishRequest, _ builder: SimulatedBuilder) {
        builder.registry.checkNamed(stage.id, stage.facts.manifestDigest)
        guard mode != .recordless else { return }
        let (world, name) = (builder.registry.world, builder.builder)
        world.require(stage.facts.commit == commit, "\(name) builds \(commit) and got a stage of \(stage.facts.commit)")
        world.require(
            stage.labels[StageLabel.parentName] == order.parent?.description, "\(name) got a child of another parent")
        world.require(
            stage.id.timestamp > order.selection.supersedes ?? 0, "\(name) ignores the cache and got \(stage.id)")
    }
}
