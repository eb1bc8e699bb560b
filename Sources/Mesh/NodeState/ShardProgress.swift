// Tracks a shard that another node builds.
package import MeshProtocol
package import Reports
package import Scheduling
package import Solver
package import Stages
import Synchronization

/// `ShardProgress` knows which stages of a shard are built, and gives the next ones their input layers. Results arrive
/// one by one and again with the node's response, but each counts once.
package final class ShardProgress: Sendable {
    private struct State {
        var layers: [StageIndex: LayerID?] = [:]
        var count = 0
        var wait = Scheduler.Wait.nothing
        var begun: Set<StageTitle> = []
    }

    private let shard: [ExecRequest]
    private let progress: @Sendable (StageProgress) -> Void
    private let check: @Sendable (StageResult, ExecRequest) throws -> Void
    private let state = Mutex(State())

    /// - Parameters:
    ///   - progress: hears once of the beginning and of the result of each stage.
    ///   - check: throws for a result that is not one of the order.
    package init(
        _ shard: [ExecRequest], progress: @escaping @Sendable (StageProgress) -> Void,
        check: @escaping @Sendable (StageResult, ExecRequest) throws -> Void
    ) {
        self.shard = shard
        self.progress = progress
        self.check = check
    }

    /// The stages that are not made, with the layers that are known by now; nil when all are.
    package var open: [ExecRequest]? {
        let (layers, count) = state.withLock { ($0.layers, $0.count) }
        return count < shard.count ? shard[count...].map { $0.filled(by: layers) } : nil
    }

    package func begin(_ title: StageTitle) {
        if state.withLock({ $0.begun.insert(title).inserted }) { progress(.began(title)) }
    }

    /// Reports what the first stage of `open` waits for.
    package func setWait(_ wait: Scheduler.Wait, recall: StageRecall? = nil) {
        state.withLock { state in
            guard state.count < shard.count, wait != .nothing || state.wait != .nothing else { return }
            state.wait = wait
            progress(.waiting(state.count, wait, recall: recall))
        }
    }

    /// What the node is given next: the first stages of `open`, as they were sent.
    package func part(_ orders: [ShippedRequest]) -> Part {
        Part(progress: self, first: state.withLock { $0.count }, orders: orders)
    }

    private func take(_ result: StageResult, _ number: Int, _ order: ShippedRequest) throws {
        try state.withLock { state in
            guard number == state.count else { return }
            let order = order.order.filled(by: state.layers)
            try check(result, order)
            state.count += 1
            state.wait = .nothing
            state.layers[order.stage] = .some(result.layer)
            progress(.made(number, result))
        }
    }

    /// `Part` takes the results of the stages that were sent in one request.
    package struct Part: Sendable {
        fileprivate let progress: ShardProgress
        fileprivate let first: Int
        fileprivate let orders: [ShippedRequest]

        /// The result of the next stage, while the node goes on.
        package func take(_ result: StageResult) throws {
            let next = progress.state.withLock { $0.count } - first
            if orders.indices.contains(next) { try progress.take(result, first + next, orders[next]) }
        }

        /// The node's answer; the outcome of the last stage that it went to.
        package func take(_ outcomes: [StageOutcome]) throws -> StageOutcome {
            for (next, outcome) in zip(orders.indices, outcomes) {
                guard case .made(let result) = outcome else { return outcome }
                try progress.take(result, first + next, orders[next])
            }
            return outcomes[0]
        }
    }
}
