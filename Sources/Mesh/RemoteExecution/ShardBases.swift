// Sends a node the bases of a shard that it cannot pull, and tells where each base came from.
import Digests
import Fetching
import Images
import MeshProtocol
import Reports
import Solver
import Stages
import Synchronization

final class ShardBases: Sendable {
    private let shard: [ExecRequest]
    private let fetcher: LayerFetcher
    private let areLayoutsSent = Atomic(false)
    private let sent = Mutex<[StageIndex: BaseSource?]>([:])

    init(_ shard: [ExecRequest], _ fetcher: LayerFetcher) {
        self.shard = shard
        self.fetcher = fetcher
    }

    func areSent(for stage: StageIndex) -> Bool { sent.withLock { $0.keys.contains(stage) } }

    /// Sends the bases and repo stages of `order`, which the node could not pull. It gets their bytes, never credentials.
    func send(for order: ExecRequest, to worker: RemoteWorker, _ report: @escaping @Sendable (BuildEvent) -> Void)
        async throws
    {
        func send(_ content: StageContent) async throws -> BaseSource? {
            guard !fetcher.isLocal(content.root), let image = try await fetcher.image(of: content) else { return nil }
            return try await worker.provide(image, report)
        }
        let source = try await send(order.parent)
        for content in order.sources.values { _ = try await send(content) }
        sent.withLock { $0[order.stage] = .some(source) }
    }

    /// Sends the images of OCI layouts once, before the first request. No registry has them, so a node gets them from its
    /// peers or from this host.
    func sendLayouts(to worker: RemoteWorker, _ desk: NodeService, _ report: @escaping @Sendable (BuildEvent) -> Void)
        async throws
    {
        guard !areLayoutsSent.load(ordering: .relaxed) else { return }
        var seen: Set<BlobDigest> = []
        let contents = shard.flatMap { ($0.work.needsNothingBelow ? [] : [$0.parent]) + $0.sources.values }
        for case .base(let image) in contents.map(\.root)
        where image.reference.repository.registry == RepositoryName.layouts
            && seen.insert(image.manifestDigest).inserted
        {
            // A node that is asked for a layer without a blob fetches it from its peers.
            let layers = zip(image.manifest.layers, image.config.diffIDs).map {
                ShippedLayer(diffID: $1, blob: nil, byteCount: $0.size, holders: [])
            }
            _ = try await desk.lacking(NeedsQuery(objects: [], layers: layers))
            try await worker.provide(image, report)
        }
        areLayoutsSent.store(true, ordering: .relaxed)
    }

    /// Corrects where a result's base came from. A node gets a stage of the repo like any other base image, so it can
    /// only say whether it pulled.
    func withSource(_ progress: StageProgress) -> StageProgress {
        guard case .made(let number, var result) = progress else { return progress }
        let order = shard[number]
        if result.pulledFrom == nil {
            result.pulledFrom = sent.withLock { $0[order.stage] ?? nil }
        } else {
            result.pulledFrom = fetcher.stage(at: order.parent.root) == nil ? .registry : .repo
        }
        return .made(number, result)
    }
}
