// What a worker asks of the executor on its node.
package import Digests
package import Stages

/// Makes layers on a node.
package protocol StageRunner: Sendable {
    /// Layers of steps that this node remembers; a step without an entry is not known.
    func remembered(_ steps: [StageDigest]) async -> [StageDigest: StepRecord]
    func caches(_ query: CacheMountQuery) async -> CacheMountReport
    /// Blocks its thread while it works on files: never called on an actor.
    ///
    /// - Parameter began: called before the work begins; never for a result that is found in a cache at once.
    @concurrent func run(
        _ order: ExecRequest, report: @escaping @Sendable (BuildEvent) -> Void, began: @Sendable () -> Void
    ) async throws -> StageResult
}

/// For a node without cache mounts.
extension StageRunner {
    package func caches(_ query: CacheMountQuery) async -> CacheMountReport { CacheMountReport() }
}
