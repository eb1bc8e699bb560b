// The way of a simulated client to the worker of a node: gives it the layers that it lacks, and hands the order over.
import Digests
import Images
import MeshProtocol
import NodeState
import RPC
import Reports
import Scheduling
import Solver
import Stages
import Synchronization

struct RefusedSimulatedOrder: RefusedRequest, CustomStringConvertible {
    let description: String
}

/// As `RemoteWorker`, without files and signatures.
struct LinkedWorker: WorkerLink {
    let client: SimulatedClient
    let project: SimulatedProject
    let build: String
    let nodes: MeshNodes
    let fetcher: LayerFetcher
    let address: PeerAddress

    func remembered(_ steps: [StageDigest]) async throws -> [StageDigest: StepRecord] {
        let desk = try await client.links.node(at: address).desk
        let query = StepQuery(steps: steps, partition: SimulatedClient.buildClass)
        return try await desk.remembered(query).steps
    }

    func perform(
        _ shard: [ExecRequest], report: @escaping @Sendable (BuildEvent) -> Void,
        progress tell: @escaping @Sendable (StageProgress) -> Void
    ) async throws {
        let progress = ShardProgress(shard, progress: tell) { _, _ in }
        do {
            let (node, desk) = try await client.links.node(at: address)
            while let open = progress.open {
                project.check(open[0])
                tell(.inputTransfer(isUnderWay: true))
                let layers = shipped(open[0])
                try await provide(layers, node, desk)
                tell(.inputTransfer(isUnderWay: false))
                // What else the next ones stand on has to be provided before they go.
                let known = Set(layers)
                let following = open.dropFirst().prefix { known.isSuperset(of: shipped($0)) }
                try await hand([open[0]] + following, layers, progress, desk, report)
            }
        } catch let error as LinkLost {
            throw TransientNodeError("\(error)")
        } catch let error as CallError where error.isRetryable {
            throw TransientNodeError("\(error)")
        }
    }

    private func shipped(_ order: ExecRequest) -> [ShippedLayer] {
        let contents = (order.work.needsNothingBelow ? [] : [order.parent]) + order.sources.values
        let names = Set(contents.flatMap(\.layers))
        return names.sorted { $0.diffID < $1.diffID }.map { layer in
            ShippedLayer(
                diffID: layer.diffID, blob: nil, byteCount: layer.byteCount,
                holders: order.holders[layer.diffID, default: []].compactMap { nodes.name(of: $0.raw) })
        }
    }

    /// Sends what neither the node nor its peers have.
    private func provide(_ layers: [ShippedLayer], _ node: String, _ desk: NodeService) async throws {
        guard !layers.isEmpty else { return }
        for layer in try await desk.lacking(NeedsQuery(objects: [], layers: layers)).layers {
            let holders = layers.first { $0.diffID == layer }?.holders ?? []
            guard try await fetcher.bring(layer, hints: holders) else { throw LostSimulatedLayer(layer: layer) }
            try await client.world.pass(longest: 100)
            guard let disk = client.network.reachable(node, from: client.name) else {
                throw TransientNodeError("\(node) did not take a layer")
            }
            do { try disk.add(layer) } catch { throw TransientNodeError("\(node) did not take a layer: \(error)") }
        }
    }

    private func hand(
        _ orders: [ExecRequest], _ layers: [ShippedLayer], _ progress: ShardProgress, _ desk: NodeService,
        _ report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws {
        let name = client.newName()
        let offersSlots = client.slotRules?.reportsWaits ?? true
        let shipped = orders.map { order in
            var rooted = order.rooted
            rooted.isFinal = order.isFinal && offersSlots
            return ShippedRequest(
                build: build, order: rooted, contexts: order.contexts, layers: layers, secrets: [],
                watcher: name, partition: SimulatedClient.buildClass)
        }
        let part = progress.part(shipped)
        let watcher = BuildWatcher.open(name, on: client.links.system, hear: report) {
            progress.begin($0)
        } made: {
            try? part.take($0)
        } waits: { wait in
            if offersSlots { progress.setWait(wait) { try? await desk.recall(RecallRequest(watcher: name)) } }
        }
        defer { withExtendedLifetime(watcher) {} }
        let outcomes = try await desk.perform(shipped[0].followed(by: Array(shipped.dropFirst()))).outcomes
        switch try part.take(outcomes) {
        case .made: break
        case .recalled: throw StageRecalled()
        case .failed(let message, isRetryable: true): throw TransientNodeError(message)
        case .failed(let message, isRetryable: false): throw SimulatedFault(description: message)
        case .outOfMemory(let message, let memory): throw NodeTooSmall(message, memory: memory)
        case .stopped: throw TransientNodeError("the node stopped it")
        case .unsupplied(let message): throw TransientNodeError(message)
        case .lacksCache(let message): throw CacheMountUnavailable(message)
        case .refused(let reason): throw RefusedSimulatedOrder(description: reason)
        }
    }
}

extension ExecRequest {
    /// With bases in place of stages of the repo, which a node can't read.
    fileprivate var rooted: ExecRequest {
        ExecRequest(
            stage: stage, title: title, digest: digest, work: work,
            parent: work.needsNothingBelow ? StageContent(root: .scratch) : parent.rooted,
            sources: sources.mapValues(\.rooted), isRemembered: isRemembered, origins: origins, awaited: awaited)
    }

    /// What a copy takes of the project.
    fileprivate var contexts: [ShippedContext] {
        guard case .copy(let copy) = work, case .context = copy.source else { return [] }
        return [DrawnImage.context(.sources(copy.patterns))]
    }
}

extension StageContent {
    fileprivate var rooted: StageContent {
        guard case .published(let id) = root else { return self }
        return StageContent(root: .base(SimulatedRepo.base(id)), layers: layers, changes: changes)
    }
}
