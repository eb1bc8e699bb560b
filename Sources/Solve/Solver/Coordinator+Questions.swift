// Questions of a build to the world: each is answered with one event, failures too.
import Digests
import Scheduling

extension Coordinator.World {
    /// Asks a question; its failure is an answer, too.
    func answer(
        _ question: BuildMachine.Effect, _ nodes: [Scheduler.NodeID: NodeArrival]
    ) async -> BuildMachine.Event {
        do {
            switch question {
            case .name(let image, let arguments):
                return .named(image: image, try await source.name(image: image, arguments: arguments))
            case .lower(let image, let arguments):
                return .lowered(image: image, try await source.lower(image: image, arguments: arguments))
            case .remember(let image, let steps):
                return .remembered(image: image, await memories(of: steps, Array(nodes.values)))
            case .describe(let stage, let id): return .described(stage, id, try await repo.describe(id))
            case .keep(let images):
                try await repo.keep(images)
                return .kept
            case .list: return .listed(try await repo.tags())
            case .run, .publish, .stop, .recall, .report, .end: preconditionFailure("only questions are answered")
            }
        } catch {
            switch question {
            case .name(let image, _), .lower(let image, _):
                return .imageFailed(image: image, message: Coordinator.message(of: error))
            default: return .failed(message: Coordinator.message(of: error))
            }
        }
    }

    /// What each node remembers, in the order of their numbers. One that can't say so remembers nothing.
    private func memories(
        of steps: [StageDigest], _ nodes: [NodeArrival]
    ) async -> [NodeMemory] {
        await withTaskGroup(of: NodeMemory.self) { group in
            // Tasks start in an order that is the same in every process.
            for node in nodes.sorted(by: { $0.id.raw < $1.id.raw }) {
                group.addTask { NodeMemory(node: node.id, steps: (try? await node.worker.remembered(steps)) ?? [:]) }
            }
            var memories: [NodeMemory] = []
            for await memory in group { memories.append(memory) }
            return memories.sorted { $0.node.raw < $1.node.raw }
        }
    }
}

extension Coordinator {
    /// A cancellation that nobody asked for has no words of its own.
    static func message(of error: any Error) -> String {
        error is CancellationError ? "it was cancelled" : "\(error)"
    }
}
