// Where the bases of a shard's stages came from: the node pulled them, or the client did and sent them.
import Fetching
import Reports
import Solver
import Stages
import Synchronization

final class ShardBases: Sendable {
    private let shard: [StageOrder]
    private let fetcher: LayerFetcher
    private let sent = Mutex<[StageIndex: BaseSource?]>([:])

    init(_ shard: [StageOrder], _ fetcher: LayerFetcher) { (self.shard, self.fetcher) = (shard, fetcher) }

    func areSent(for stage: StageIndex) -> Bool { sent.withLock { $0.keys.contains(stage) } }

    func noteSent(for stage: StageIndex, pulledFrom source: BaseSource?) { sent.withLock { $0[stage] = .some(source) } }

    /// A node gets a stage of the repo like any other base image, so it can only say whether it pulled.
    func withSource(_ progress: StageProgress) -> StageProgress {
        guard case .made(let number, var result) = progress else { return progress }
        let order = shard[number]
        if result.pulledFrom == nil {
            result.pulledFrom = sent.withLock { $0[order.stage] ?? nil }
        } else {
            result.pulledFrom = fetcher.stage(at: order.parent.root) == nil ? .registry : .repo
        }
        return .made(number, result)
    }
}
