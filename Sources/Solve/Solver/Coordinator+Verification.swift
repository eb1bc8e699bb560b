// Makes the stages of a build a second time, on other nodes where there are any, and asks whether their files are the same.
import Images
import Reports
import Scheduling
package import Stages
import Synchronization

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
struct BuiltStage: Sendable {
    let order: ExecRequest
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
        let all = made.sorted { $0.key < $1.key }.map(\.value)
        for stage in all where stage.order.work.isStateful {
            world.report(.warning("\(stage.order.title) is not verified: it has a fromPath mount"))
        }
        var open: ArraySlice<BuiltStage> = []
        for stage in all where !stage.order.work.isStateful {
            guard !places.hasHost(for: stage) else {
                open.append(stage)
                continue
            }
            verification.note(isDifferent: true)
            let reason = "the rebuild failed: no host is left that runs its platform"
            world.report(.verified(stage.order.title, on: stage.nodeName, differences: [reason]))
        }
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
/// only if no node at all is: one that is gone fails at once, and would be free for each next try. It is emulated
/// only if it failed on all native nodes.
struct CopyPlaces {
    private var free: [(node: NodeArrival, slots: Int)]
    private let client: Platform?

    /// Without anybody who builds, whoever is there does.
    init(_ nodes: [NodeArrival]) {
        client = nodes.clientPlatform
        free = nodes.filter { $0.capacity.run > 0 }.map { ($0, $0.capacity.run) }
        if free.isEmpty { free = nodes.prefix(1).map { ($0, 1) } }
    }

    func hasHost(for stage: BuiltStage) -> Bool { free.contains { mode(of: stage, on: $0.node) != nil } }

    private func mode(of stage: BuiltStage, on node: NodeArrival) -> PlatformSupport.Mode? {
        PlatformTable.mode(of: stage.order.programPlatform, on: node.platforms, client: client)
    }

    /// Nil: one has to be given back first.
    mutating func take(for stage: BuiltStage) -> NodeArrival? {
        let needs = Scheduler.Requirements(capabilities: stage.order.work.requiredCapabilities.rawValue)
        let hosts = free.indices.filter { mode(of: stage, on: free[$0].node) != nil }
        let able = hosts.filter { free[$0].node.capacity.meets(needs) }
        var untried = able.filter { !stage.failedAt.contains(free[$0].node.id) }
        let native = untried.filter { mode(of: stage, on: free[$0].node) == .native }
        if !native.isEmpty { untried = native }
        let others = untried.filter { free[$0].node.id != stage.node }
        let places = [others, untried, able].first { !$0.isEmpty } ?? hosts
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
        case again(BuiltStage)
        case stopped
    }

    let node: Scheduler.NodeID
    let outcome: Outcome
}

extension BuiltStage {
    /// Has `node` make it anew, from the layers that it was made from.
    fileprivate func copied(
        by node: NodeArrival, _ layers: [StageIndex: LayerID?],
        _ compare: @Sendable (StageCopies) async throws -> [String]
    ) async -> CopyEnd {
        let title = order.title
        do {
            let copy = Mutex<StageResult?>(nil)
            var again = order.filled(by: layers).unnamed
            for index in again.cacheNeeds.indices {
                again.cacheNeeds[index].holders = [nodeName].filter { !$0.isEmpty && $0 != node.name }
                again.cacheNeeds[index].saving = 0
            }
            try await node.worker.perform([again], report: { _ in }) { progress in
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
            if error is any RetryableFailure || error is any RefusedRequest, open.failedAt.count < Self.failedCopiesMax
            {
                return CopyEnd(node: node.id, outcome: .again(open))
            }
            let reason = "the rebuild failed: \(Coordinator.message(of: error))"
            return CopyEnd(node: node.id, outcome: .compared(title, on: node.name, [reason]))
        }
    }
}

extension ExecRequest {
    /// To be made anew: without a name no result that is known is taken, and none is kept. Its platform stays.
    fileprivate var unnamed: ExecRequest {
        var order = self
        order.digest = nil
        order.isRemembered = false
        order.ignoresCache = false
        order.origins = StepOrigins(platform: origins?.platform, below: [], sources: [:])
        return order
    }
}
