// Makes the stages of a build a second time, on other nodes where there are any, and asks whether their files are the same.
import Reports
package import Scheduling
package import Stages
import Synchronization

/// A stage that was made twice, from the same layers.
package struct StageCopies: Sendable {
    package struct Copy: Sendable {
        package let node: Scheduler.NodeID
        /// As people know it; empty for the coordinator's own process.
        package let nodeName: String
        /// Nil when no file changed.
        package let layer: LayerName?
    }

    package let title: StageTitle
    package let first: Copy
    package let second: Copy
}

/// How many stages were made again, and how many of them came out otherwise, or not at all.
package struct Verification: Hashable, Sendable {
    package private(set) var stages = 0
    package private(set) var different = 0

    mutating func note(isDifferent: Bool) {
        stages += 1
        if isDifferent { different += 1 }
    }
}

/// What a node made of an order.
struct MadeStage: Sendable {
    let order: StageOrder
    let node: Scheduler.NodeID
    let nodeName: String
    let result: StageResult
    /// Nodes that did not make it again, through no fault of the stage.
    var failedAt: [Scheduler.NodeID] = []

    static let failedCopiesMax = 3
}

extension Coordinator {
    /// Called after `run`. Ends early when the task is cancelled.
    ///
    /// - Parameter compare: how the files differ, in words; empty when they don't.
    package func verify(
        _ compare: @escaping @Sendable (StageCopies) async throws -> [String]
    ) async -> Verification {
        var verification = Verification()
        var places = CopyPlaces(nodes.values.sorted { $0.id.raw < $1.id.raw })
        let layers = made.mapValues(\.result.layer)
        var open = made.sorted { $0.key < $1.key }.map(\.value)[...]
        await withTaskGroup(of: CopyEnd.self) { group in
            while true {
                while !Task.isCancelled, let stage = open.first, let node = places.take(for: stage) {
                    open.removeFirst()
                    group.addTask { await stage.copied(by: node, layers, compare) }
                }
                guard let end = await group.next() else { break }
                places.giveBack(end.node)
                switch end.outcome {
                case .compared(let title, let name, let differences):
                    verification.note(isDifferent: !differences.isEmpty)
                    world.report(.verified(title, on: name, differences: differences))
                case .again(let stage): open.append(stage)
                case .stopped: break
                }
            }
        }
        return verification
    }
}

/// Slots of nodes for copies. Where a stage was made it is made again only if no other node is left, and where that failed
/// only if no node at all is: one that is gone fails at once, and would be free for each next try.
struct CopyPlaces {
    private var free: [(node: NodeArrival, slots: Int)]

    /// Without anybody who builds, whoever is there does.
    init(_ nodes: [NodeArrival]) {
        free = nodes.filter { $0.capacity.run > 0 }.map { ($0, $0.capacity.run) }
        if free.isEmpty { free = nodes.prefix(1).map { ($0, 1) } }
    }

    /// Nil: one has to be given back first.
    mutating func take(for stage: MadeStage) -> NodeArrival? {
        let version = stage.order.unnamed.protocolVersion
        let able = free.indices.filter { free[$0].node.capacity.versions.contains(version) }
        let untried = able.filter { !stage.failedAt.contains(free[$0].node.id) }
        let others = untried.filter { free[$0].node.id != stage.node }
        let places = [others, untried, able].first { !$0.isEmpty } ?? Array(free.indices)
        guard let best = places.max(by: { free[$0].slots < free[$1].slots }), free[best].slots > 0 else { return nil }
        free[best].slots -= 1
        return free[best].node
    }

    mutating func giveBack(_ node: Scheduler.NodeID) {
        guard let place = free.firstIndex(where: { $0.node.id == node }) else { return }
        free[place].slots += 1
    }
}

private struct CopyEnd: Sendable {
    enum Outcome: Sendable {
        case compared(StageTitle, on: String, [String])
        case again(MadeStage)
        case stopped
    }

    let node: Scheduler.NodeID
    let outcome: Outcome
}

extension MadeStage {
    /// Has `node` make it anew, from the layers that it was made from.
    fileprivate func copied(
        by node: NodeArrival, _ layers: [StageIndex: LayerName?],
        _ compare: @Sendable (StageCopies) async throws -> [String]
    ) async -> CopyEnd {
        let title = order.title
        do {
            let copy = Mutex<StageResult?>(nil)
            try await node.worker.perform([order.filled(by: layers).unnamed], report: { _ in }) { progress in
                if case .made(_, let result) = progress { copy.withLock { $0 = result } }
            }
            let copies = StageCopies(
                title: title, first: .init(node: self.node, nodeName: nodeName, layer: result.layer),
                second: .init(node: node.id, nodeName: node.name, layer: copy.withLock { $0 }?.layer))
            return CopyEnd(node: node.id, outcome: .compared(title, on: node.name, try await compare(copies)))
        } catch {
            guard !Task.isCancelled else { return CopyEnd(node: node.id, outcome: .stopped) }
            var open = self
            open.failedAt.append(node.id)
            if error is any RetryableFailure || error is any RefusedOrder, open.failedAt.count < Self.failedCopiesMax {
                return CopyEnd(node: node.id, outcome: .again(open))
            }
            let reason = "the rebuild failed: \(Coordinator.message(of: error))"
            return CopyEnd(node: node.id, outcome: .compared(title, on: node.name, [reason]))
        }
    }
}

extension StageOrder {
    /// To be made anew: without a name no result that is known is taken, and none is kept.
    fileprivate var unnamed: StageOrder {
        var order = self
        (order.digest, order.isRemembered, order.origins, order.ignoresCache) = (nil, false, nil, false)
        return order
    }
}
