// Questions of a build to the world: each is answered with one event, failures too.
import Scheduling
import Stages

extension Coordinator.World {
    /// Asks a question; its failure is an answer, too.
    func answer(
        _ question: BuildMachine.Effect, _ nodes: [Scheduler.NodeID: NodeArrival]
    ) async -> BuildMachine.Event {
        do {
            switch question {
            case .expand(let request): return .expanded(image: request.image, try await frontend.expand(request))
            case .expandEarly(let request):
                return .expandedEarly(image: request.image, await frontend.earlySteps(request))
            case .verify(let key, let check):
                return .verified(key, isCurrent: await check.isCurrent(at: key.commit, by: frontend))
            case .checkAncestry(let question):
                return .ancestryChecked(question, isAncestor: try await ancestry.isAncestor(question))
            case .remember(let image, let steps):
                // The simulation needs tasks to start in the same order in every process.
                let workers = nodes.values.sorted { $0.id.raw < $1.id.raw }.map { node -> any StepSource in
                    if node.id == BuildMachine.ownNode, let ownSteps { ownSteps } else { node }
                }
                let listing = await StepListing(of: steps, in: workers + stepSources, by: stepScope)
                return .remembered(image: image, listing.candidates)
            case .findCaches(let image, let query):
                return .cachesFound(image: image, query, await caches(query, Array(nodes.values)))
            case .describe(let id): return .described(id, try await repo.describe(id))
            case .inspect(let id, let place): return .described(id, try await repo.inspect(id, in: place))
            case .adopt(let id, let place, let selection):
                return .adopted(
                    id, try await repo.adopt(id, from: place, selection: selection, isAncestor: ancestry.isAncestor))
            case .index(let image, let request): return .indexed(image: image, try await repo.index(request))
            case .rejectBroken: return .rejected(hasRepo ? try await repo.rejectBroken() : false)
            case .deliver(let records):
                try await deliver(records)
                return .delivered
            case .deliverImages(let images):
                try await receiver.deliver(images)
                return .delivered
            case .keep(let images):
                try await repo.keep(images)
                return .kept
            case .list:
                guard hasRepo else { return .listed([]) }
                async let secondary = repo.secondaryTags()
                return .listed(try await repo.tags(), secondary: try await secondary)
            case .run, .relocate, .publish, .assemble, .stop, .recall, .rerunWriters, .report, .end:
                preconditionFailure("only questions are answered")
            }
        } catch let lost as LostWrites {
            return .writesLost(lost.caches)
        } catch {
            switch question {
            case .expand(let request):
                return .imageFailed(image: request.image, message: Coordinator.message(of: error))
            case .index(let image, _): return .indexFailed(image: image, message: Coordinator.message(of: error))
            case .rejectBroken: return .rejectionFailed(message: Coordinator.message(of: error))
            case .deliverImages where error is any MissedLayer:
                try? await self.nodes.sleep(Coordinator.retryPause)
                return .layerLost(message: Coordinator.message(of: error))
            default: return .failed(message: Coordinator.message(of: error))
            }
        }
    }

    /// A node that does not answer has nothing. One that takes no work is not warm, but may still send its copies.
    func caches(_ query: CacheMountQuery, _ nodes: [NodeArrival]) async -> [Scheduler.NodeID: CacheMountReport] {
        await withTaskGroup(of: (Scheduler.NodeID, CacheMountReport?).self) { group in
            for node in nodes.sorted(by: { $0.id.raw < $1.id.raw }) {
                let query = CacheMountQuery(uses: node.capacity.run > 0 ? query.uses : [], items: query.items)
                group.addTask { (node.id, try? await node.worker.caches(query)) }
            }
            var found: [Scheduler.NodeID: CacheMountReport] = [:]
            for await (node, report) in group { found[node] = report }
            return found
        }
    }
}

extension Coordinator {
    /// A cancellation that nobody asked for has no words of its own.
    static func message(of error: any Error) -> String {
        error is CancellationError ? "it was cancelled" : "\(error)"
    }
}
