// Checks the build requests that a node receives, and runs the stages of a shard in order.
import BlobExchange
import BlobStore
import Digests
import Executor
import Images
import Logging
package import MeshProtocol
import NodeState
import RPC
import Reports
import Solver
import Stages
import Transport

extension NodeHost {
    @concurrent package func perform(_ shard: ShippedRequest, events: EventQueue) async -> ShardOutcome {
        var layers: [StageIndex: LayerID?] = [:]
        var taints: [StageIndex: StepTaint] = [:]
        var outcomes: [StageOutcome] = []
        let client = IncomingCall.current?.peer.name ?? ""
        guard let orders = requests.complete(shard, from: client) else {
            return ShardOutcome([.unsupplied(message: "\(facts.name) no longer knows the layers of an earlier request")]
            )
        }
        if orders.count > 1 { logger.info("received a batch of stages", metadata: ["count": "\(orders.count)"]) }
        for order in orders {
            var filled = order.order.filled(by: layers)
            if filled.introspection != nil { filled.terminal = { try await events.askTerminal($0) } }
            let inputs = order.order.awaited.compactMap { taints[$0.maker] }
            guard let peer = IncomingCall.current?.peer,
                let order = order.replacing(filled).scopingGroups(to: client).admitted(for: peer, after: inputs)
            else {
                outcomes.append(surroundings.refusal(of: order, on: facts.name))
                break
            }
            if let missing = UnmadeLayer(order.order) {
                outcomes.append(.failed(message: "\(missing)", isRetryable: false))
                break
            }
            let outcome = ReceivedRequests.outcome(await perform(alone: order, events), of: order, in: shard, store)
            work.note(outcome)
            outcomes.append(outcome)
            guard case .made(let result) = outcome else { break }
            layers[order.order.stage] = .some(result.layer)
            taints[order.order.stage] = result.record?.taint ?? StepTaint()
            gate.access.grant([result.layer?.diffID].compactMap(\.self), in: order.partition)
            noteUse([], [result.layer].compactMap(\.self), order.home)
            // The last result comes with the response. Earlier ones are sent at once, so that dependent stages can start.
            if outcomes.count <= shard.following.count { events.add(result) }
        }
        return ShardOutcome(outcomes)
    }

    private func perform(alone order: ShippedRequest, _ events: EventQueue) async -> StageOutcome {
        for layer in order.layers { layers.note(layer.holders, have: layer.diffID) }
        guard let call = IncomingCall.current, let policy = surroundings.policy(for: order) else {
            return surroundings.refusal(of: order, on: facts.name)
        }
        if let problem = order.nameProblem {
            logger.warning(
                "build request does not match its digest",
                metadata: ["peer": "\(call.peer.name)", "stage": "\(order.order.title)", "reason": "\(problem)"])
            return .failed(message: "\(facts.name) rejected \(order.order.title): \(problem)", isRetryable: false)
        }
        if let refusal = facts.refusal(of: order.order, logger) { return refusal }
        let inputs = await store.pins.serving(call) {
            await self.gate.check(
                inputsOf: order, from: call.peer, fetcher: { self.runner.fetcher(under: policy) },
                report: { events.add($0) })
        }
        if let input = inputs.unreadable {
            guard let reason = inputs.failure else {
                return .unsupplied(message: "\(facts.name) has no \(input) that this client may read")
            }
            logger.warning("stage could not run", metadata: ["stage": "\(order.order.title)", "reason": "\(reason)"])
            return .unsupplied(message: "\(facts.name) cannot pull a base image: \(reason)")
        }
        noteUse(of: order)
        let outcome = await lasting.perform(order, for: call, events) { voice in
            await self.store.pins.serving(order, of: call) { await self.stages.perform(order, policy, voice) }
        }
        guard inputs.hasPulledParent, case .made(var result) = outcome else { return outcome }
        result.pulledFrom = .registry
        return .made(result)
    }
}

extension NodeHost.Facts {
    /// Returns nil if the node can run the step's programs.
    fileprivate func refusal(of order: ExecRequest, _ logger: Logger) -> StageOutcome? {
        guard let platform = order.programPlatform, platforms.mode(for: platform) == nil else { return nil }
        logger.info(
            "refused a stage for another platform", metadata: ["stage": "\(order.title)", "platform": "\(platform)"])
        return .refused(reason: "\(name) is a \(platforms.host) node and does not emulate \(platform)")
    }
}

extension NodeHost.Surroundings {
    /// Returns nil for a class that may build nothing here.
    fileprivate func policy(for order: ShippedRequest) -> StepPolicy? {
        policy(order.buildClass)?.forRequest(mirrors: order.mirrors)
    }

    fileprivate func refusal(of order: ShippedRequest, on node: String) -> StageOutcome {
        refusals.note(
            .rights, of: IncomingCall.current?.peer.name ?? node, "build request for class `\(order.buildClass)`")
        return .refused(reason: "\(node) does not allow this client to build as class `\(order.buildClass)`")
    }
}
