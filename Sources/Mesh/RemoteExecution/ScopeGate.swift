// Applies `ScopeAccess` to the RPCs with which a job or a client could read a layer or a file.
import BlobExchange
import Digests
import Fetching
import Images
import Linux
import MeshProtocol
import RPC
import Reports
import Stages
import Tasks

/// `ScopeGate` tells a client that the node lacks whatever that client may not read. The client then sends it, which
/// proves its access.
struct ScopeGate: Sendable {
    /// The empty file stands for named pipes, and is never sent.
    private static let emptyFile = BlobDigest(of: [])

    let access: ScopeAccess
    private let threads: BlockingThreads
    private let puller: BasePuller

    init(_ access: ScopeAccess, threads: BlockingThreads) {
        self.access = access
        self.threads = threads
        puller = BasePuller(access)
    }

    func lacking(_ query: NeedsQuery, for peer: PeerIdentity?, _ answer: (NeedsQuery) async -> Lacking) async -> Lacking
    {
        if peer?.role == .node, !query.accessLists.isEmpty { return access.answer(query) }
        guard let reader = access.reader(for: peer) else { return await answer(query) }
        let digests = query.objects + query.layers.flatMap { [$0.diffID] + [$0.blob].compactMap(\.self) }
        var closed = await reader.unreadable(digests, hints: query.takers + query.layers.flatMap(\.holders))
        let files = query.objects.filter(closed.contains)
        if !files.isEmpty, !query.sender.isEmpty {
            closed.subtract(Set(files).subtracting(await reader.claim(files, for: query.sender)))
        }
        // With a blob, a layer counts as present only once the node knows that the blob holds it.
        let open = query.layers.filter { !closed.contains($0.diffID) || $0.blob.map(closed.contains) == false }
        let lacking = await answer(
            NeedsQuery(
                objects: query.objects.filter { !closed.contains($0) }, layers: open, takers: query.takers,
                sender: query.sender))
        // A layer that is named twice is present only if it is in each of its forms.
        let present = Set(open.map(\.diffID)).subtracting(lacking.layers)
        reader.grant(open.filter { present.contains($0.diffID) }.flatMap { [$0.diffID] + [$0.blob].compactMap(\.self) })
        return Lacking(
            objects: query.objects.filter(closed.contains) + lacking.objects,
            layers: query.layers.map(\.diffID).filter { !present.contains($0) })
    }

    func blobs(_ query: LayerQuery, for peer: PeerIdentity?, _ answer: (LayerQuery) async -> LayerBlobs) async
        -> LayerBlobs
    {
        guard let reader = access.reader(for: peer) else { return await answer(query) }
        let closed = await reader.unreadable(query.diffIDs)
        var open = query
        open.diffIDs.removeAll(where: closed.contains)
        let blobs = await answer(open)
        reader.grant(blobs.blobs.map(\.blob))
        return blobs
    }

    struct InputCheck {
        /// The first input that the peer may not read.
        var unreadable: BlobDigest?
        /// Why the node could not pull a base image.
        var failure: String?
        /// The node has pulled layers of the image that the step is built on.
        var hasPulledParent = false
    }

    /// Must be called before any lookup: a cache hit reveals the step's inputs, too.
    ///
    /// - Parameter fetcher: as for `BasePuller`. Most requests need none.
    @concurrent func check(
        inputsOf shipped: ShippedRequest, from peer: PeerIdentity, fetcher: @Sendable () -> LayerFetcher,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) async -> InputCheck {
        var check = InputCheck()
        if let reader = access.reader(for: peer) {
            check = await self.check(layersOf: shipped, for: reader, fetcher, report)
            guard check.unreadable == nil else { return check }
            let files = shipped.contexts.flatMap(\.entries).map(\.digest).filter { $0 != Self.emptyFile }
            check.unreadable = await reader.unreadable(files).min()
            guard check.unreadable == nil else { return check }
        }
        // A secret may have touched an image of the client's store, and may have fetched a repository or a download.
        let bases = shipped.order.bases.filter { !$0.reference.repository.isOfClient }
        let contexts = shipped.contexts.filter(\.key.isCheckout)
        await withTaskExecutorPreference(threads) {
            access.share(
                files: contexts.flatMap(\.entries).map(\.digest), bases: bases.flatMap(\.config.diffIDs),
                of: shipped.partition)
        }
        return check
    }

    private func check(
        layersOf shipped: ShippedRequest, for reader: ScopeAccess.Reader, _ fetcher: @Sendable () -> LayerFetcher,
        _ report: @escaping @Sendable (BuildEvent) -> Void
    ) async -> InputCheck {
        var check = InputCheck()
        let contents = [shipped.order.parent] + shipped.order.sources.values
        let layers =
            shipped.layers.map(\.diffID) + contents.flatMap { $0.layers.map(\.diffID) }
            + shipped.order.bases.flatMap(\.config.diffIDs)
        var closed = await reader.unreadable(layers, hints: shipped.layers.flatMap(\.holders))
        for (number, content) in contents.enumerated() {
            guard case .base(let base) = content.root, !closed.isDisjoint(with: base.config.diffIDs) else { continue }
            do {
                let hasPulled = try await withTaskExecutorPreference(threads) { [closed] in
                    try await puller.pull(closed, of: base, for: reader, in: shipped, with: fetcher(), report: report)
                }
                closed.subtract(zip(base.manifest.layers, base.config.diffIDs).map(\.1))
                if number == 0 { check.hasPulledParent = hasPulled }
            } catch { check.failure = "\(error)" }
        }
        check.unreadable = closed.min()
        return check
    }
}

extension ExecRequest {
    /// The images of registries that the step is built on or reads.
    var bases: [BaseImage] {
        ([parent] + sources.values).compactMap { if case .base(let image) = $0.root { image } else { nil } }
    }
}

extension ContextKey {
    fileprivate var isCheckout: Bool {
        switch self {
        case .sources, .directory: true
        case .git, .download: false
        }
    }
}
