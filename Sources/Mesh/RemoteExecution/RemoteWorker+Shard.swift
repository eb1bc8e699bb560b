// Builds a shard on a node, with as many stages in each request as can go together.
import BuildInputs
import Distributed
import Fetching
import HTTPMessages
import Images
import MeshProtocol
import NodeState
import PeerConnections
import RPC
package import Reports
import Scheduling
package import Solver
package import Stages
import Transport

extension RemoteWorker {
    package func perform(
        _ shard: [ExecRequest], report: @escaping @Sendable (BuildEvent) -> Void,
        progress tell: @escaping @Sendable (StageProgress) -> Void
    ) async throws {
        do {
            let (node, desk) = try await build.links.node(at: address)
            // The connection for files is opened early, so that its handshake overlaps the earlier steps and queries.
            async let _ = shard.contains(where: \.work.takesProjectFiles) ? try? build.links.stream(to: address) : nil
            let bases = ShardBases(shard, build.fetcher)
            let progress = ShardProgress(shard) {
                tell(bases.withSource($0))
            } check: { [build] result, order in
                if let problem = build.problem(of: result, order, from: node) { throw TransientNodeError(problem) }
            }
            var returns = 0
            while let open = progress.open {
                do {
                    try await bases.sendLayouts(to: self, desk, report)
                    let (order, earlier) = try await prepared(open, desk, tell, report)
                    let outcome = try await hand(order, after: earlier, progress, desk, report)
                    if case .made = outcome {
                        build.requests.note(RequestLayers(of: order), at: address)
                    } else {
                        build.requests.forget(address)
                    }
                    if case .unsupplied = outcome, earlier != nil { continue }
                    // The stages before `next` are built by this point.
                    if case .unsupplied = outcome, let next = progress.open?.first, !bases.areSent(for: next.stage) {
                        try await bases.send(for: next, to: self, report)
                    } else {
                        try outcome.check()
                    }
                } catch is LinkLost where returns < PeerLinks.returnsMax && open[0].terminal == nil {
                    // A stage with introspection is not resumed: it ends with its link, and the user needs the terminal
                    // back.
                    returns += 1
                    progress.setWait(.nothing)
                    try await waitForReturn()
                }
            }
        } catch let error as TransportFailure {
            try Task.checkCancellation()
            throw TransientNodeError("\(address): \(error)")
        } catch let error as Body.Failure {
            throw TransientNodeError("\(address): \(error)")
        } catch let error as LinkLost {
            throw TransientNodeError("\(error)")
        } catch let error as CallError where error.isRetryable {
            throw TransientNodeError("\(error)")
        }
    }

    /// Waits for the link to be restored. The node meanwhile continues its stage (`LastingStages`).
    private func waitForReturn() async throws {
        try await Task.sleep(for: PeerLinks.noticeTime)
        _ = try await build.links.node(at: address)
    }

    /// Prepares one request: it uploads what the node lacks for the first open stage, and adds the following stages
    /// that need nothing else. A stage that takes files of the project begins a new request, so that earlier stages do
    /// not wait for those files.
    ///
    /// - Returns: the request, and an earlier one whose layers it need not name.
    private func prepared(
        _ open: [ExecRequest], _ desk: NodeService, _ tell: (StageProgress) -> Void,
        _ report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> (order: ShippedRequest, earlier: RequestLayers?) {
        // Each request has its own watcher, because any node that received a request can call its watcher.
        let watcher = build.newName()
        let (first, shipment) = try await shipped(open[0], watcher)
        tell(.inputTransfer(isUnderWay: true))
        let earlier = build.requests.nearest(to: first, at: address)
        let further = Array(first.layers.dropFirst(earlier?.shared(with: first).shippedCount ?? 0))
        async let layers: Void = provide(further, desk, report)
        try await provide(shipment, desk)
        try await layers
        tell(.inputTransfer(isUnderWay: false))
        let provided = Set(first.layers.map(\.diffID))
        var following: [ShippedRequest] = []
        for order in open.dropFirst() {
            guard !order.work.takesProjectFiles else { break }
            let (next, _) = try await shipped(order, watcher)
            guard next.layers.allSatisfy({ provided.contains($0.diffID) }) else { break }
            following.append(next)
        }
        return (first.followed(by: following), earlier)
    }

    private func shipped(_ order: ExecRequest, _ watcher: String) async throws -> (ShippedRequest, RequestFiles) {
        let shipment = try await withTaskExecutorPreference(build.threads) { [build] in
            try await build.shipment(order)
        }
        var (rooted, layers) = try await rooted(order)
        rooted.hasCacheImports = build.imports != nil
        rooted.skipsRemoteCache = build.remoteCache?.isUnreadable == true
        var shipped = ShippedRequest(
            build: build.name, order: rooted, contexts: shipment.contexts, layers: layers, secrets: shipment.secrets,
            watcher: watcher, partition: build.partition, groups: build.groups)
        shipped.caller = build.caller
        shipped.mirrors = build.fetcher.blobs.mirrorsInUse(for: rooted.bases.map(\.reference.repository))
        return (shipped.findable, shipment)
    }

    /// Sends the request, and returns the outcome of the last stage that the node attempted.
    private func hand(
        _ order: ShippedRequest, after earlier: RequestLayers?, _ progress: ShardProgress, _ desk: NodeService,
        _ report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> StageOutcome {
        let part = progress.part([order] + order.following)
        let forwarding = SSHForwarding(try sshAgents(of: [order] + order.following), to: desk.id.node)
        defer { forwarding.close() }
        let shell = order.order.terminal.map { (node: desk.id.node, terminal: $0) }
        let imports: BuildWatcher.Imports = (desk.id.node, { try await self.answerImports($0, desk, report) })
        let watcher = BuildWatcher.open(
            order.watcher, on: build.links.system, forwarding: forwarding, shell: shell, imports: imports, hear: report
        ) {
            progress.begin($0)
        } made: { result in
            // A rejected result comes again with the response, and fails there.
            try? part.take(result)
        } waits: { [request = RecallRequest(watcher: order.watcher)] wait in
            progress.setWait(wait) { try? await desk.recall(request) }
        }
        let sent = earlier.map { $0.shorten(order).followed(by: order.following.map($0.shorten)) } ?? order
        let outcomes = try await desk.perform(sent).outcomes
        withExtendedLifetime(watcher) {}
        return try part.take(outcomes)
    }

    private func sshAgents(of orders: [ShippedRequest]) throws -> [String: SSHExchange] {
        var agents: [String: SSHExchange] = [:]
        for order in orders.map(\.order) {
            do {
                for id in order.work.sshAgents { agents[id] = try build.sshExchange(id) }
            } catch { throw StageFailure(description: "\(order.title.place): \(error)") }
        }
        return agents
    }
}

extension RemoteWorker.Build {
    /// Returns why the node's result is rejected, or nil. A result must carry the signature of the node that built it
    /// or vouches for it.
    fileprivate func problem(of result: StageResult, _ order: ExecRequest, from node: String) -> String? {
        guard let digest = order.digest else { return nil }
        guard var record = order.step(making: result.layer)?.signed(result.statement) else {
            return "cannot verify the result of \(order.title): its input layers are unknown"
        }
        if let refusal = verdicts.refusal(of: record, as: digest, from: node) {
            return "result from \(node) rejected: \(refusal)"
        }
        // A hit from this build's `--cache-from` must not reach the server's other builds.
        guard imports == nil || !result.isCached else { return nil }
        record.cacheWrite = result.cacheWrite
        record.createdAt = result.record?.createdAt
        record.keys = result.record?.keys ?? []
        record.taint = result.record?.taint ?? StepTaint()
        record.refreshedAt = result.record?.refreshedAt ?? order.refreshedAt
        signedSteps?.note(record, as: digest, for: partition)
        return nil
    }
}

extension StageOutcome {
    /// Throws the error that kept the stage from being built.
    fileprivate func check() throws {
        switch self {
        case .made: break
        case .recalled: throw StageRecalled()
        case .failed(let message, isRetryable: true): throw TransientNodeError(message)
        case .failed(let message, isRetryable: false): throw StageFailure(description: message)
        case .outOfMemory(let message, let memory): throw NodeTooSmall(message, memory: memory)
        case .stopped: throw TransientNodeError("the node stopped it")
        case .unsupplied(let message): throw TransientNodeError(message)
        case .lacksCache(let message): throw CacheMountUnavailable(message)
        case .refused(let reason): throw NodeRefusal(description: reason)
        }
    }
}
