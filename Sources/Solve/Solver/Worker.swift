// The actor that makes stages on a node.
package import Digests
package import Reports
package import Stages

package actor Worker: WorkerLink {
    private let runner: any StageRunner

    package init(runner: any StageRunner) { self.runner = runner }

    package nonisolated func remembered(_ steps: [StageDigest]) async -> [StageDigest: StepRecord] {
        await runner.remembered(steps)
    }

    package nonisolated func caches(_ query: CacheMountQuery) async -> CacheMountReport { await runner.caches(query) }

    package nonisolated func perform(
        _ shard: [ExecRequest], report: @escaping @Sendable (BuildEvent) -> Void,
        progress: @escaping @Sendable (StageProgress) -> Void
    ) async throws {
        var layers: [StageIndex: LayerID?] = [:]
        for (number, order) in shard.enumerated() {
            let order = order.filled(by: layers)
            if let missing = UnmadeLayer(order) { throw missing }
            let result = try await runner.run(order, report: report) { progress(.began(order.title)) }
            layers[order.stage] = .some(result.layer)
            progress(.made(number, result))
        }
    }
}
