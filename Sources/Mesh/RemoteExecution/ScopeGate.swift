// Applies `ScopeAccess` to the RPCs with which a job could read a layer or a file.
import BlobExchange
import Digests
import Fetching
import Images
import MeshProtocol
import RPC
import Stages
import Tasks

/// `ScopeGate` tells a job that the node lacks whatever its scope may not read. Clients of every release then send it,
/// which proves their access.
struct ScopeGate: Sendable {
    private static let proofsAtOnce = 4
    /// The empty file stands for named pipes, and is never sent.
    private static let emptyFile = BlobDigest(of: [])

    let access: ScopeAccess
    private let downloader: @Sendable (ShippedRequest) -> BlobDownloader?
    private let proofs = SingleFlight<BlobDigest>()

    /// - Parameter downloader: gives the one for a request's bases, which has no credentials.
    init(_ access: ScopeAccess, downloader: @escaping @Sendable (ShippedRequest) -> BlobDownloader?) {
        self.access = access
        self.downloader = downloader
    }

    func lacking(_ query: NeedsQuery, for peer: PeerIdentity?, _ answer: (NeedsQuery) async -> Lacking) async -> Lacking
    {
        if peer?.role == .node, !query.accessLists.isEmpty { return access.answer(query) }
        guard let reader = access.reader(for: peer) else { return await answer(query) }
        let digests = query.objects + query.layers.flatMap { [$0.diffID] + [$0.blob].compactMap(\.self) }
        let closed = await reader.unreadable(digests, hints: query.takers + query.layers.flatMap(\.holders))
        // With a blob, a layer counts as present only once the node knows that the blob holds it.
        let open = query.layers.filter { !closed.contains($0.diffID) || $0.blob.map(closed.contains) == false }
        let lacking = await answer(
            NeedsQuery(
                objects: query.objects.filter { !closed.contains($0) }, layers: open, takers: query.takers,
                sender: query.sender))
        let present = Set(open.map(\.diffID)).subtracting(lacking.layers)
        reader.grant(Array(present))
        return Lacking(
            objects: query.objects.filter(closed.contains) + lacking.objects,
            layers: query.layers.map(\.diffID).filter { !present.contains($0) })
    }

    func blobs(_ query: LayerQuery, for peer: PeerIdentity?, _ answer: (LayerQuery) async -> LayerBlobs) async
        -> LayerBlobs
    {
        guard let reader = access.reader(for: peer) else { return await answer(query) }
        let closed = await reader.unreadable(query.diffIDs)
        let blobs = await answer(
            LayerQuery(
                diffIDs: query.diffIDs.filter { !closed.contains($0) }, isDoubted: query.isDoubted,
                compression: query.compression,
                preferred: query.preferred))
        reader.grant(blobs.blobs.map(\.blob))
        return blobs
    }

    /// The first input of a step that the scope may not read. It is checked before any lookup: a cache hit reveals it, too.
    func unreadableInput(of shipped: ShippedRequest, for reader: ScopeAccess.Reader) async -> BlobDigest? {
        let contents = [shipped.order.parent] + shipped.order.sources.values
        let bases = shipped.order.bases
        let layers =
            shipped.layers.map(\.diffID) + contents.flatMap { $0.layers.map(\.diffID) }
            + bases.flatMap(\.config.diffIDs)
        var closed = await reader.unreadable(layers, hints: shipped.layers.flatMap(\.holders))
        for base in bases where !closed.isEmpty {
            guard let downloader = downloader(shipped) else { break }
            let isPublic = shipped.mirrors[base.reference.repository] == nil
            closed.subtract(await provedLayers(of: base, among: closed, for: reader, downloader, isPublic: isPublic))
        }
        if let layer = closed.min() { return layer }
        for context in shipped.contexts {
            let files = context.entries.map(\.digest).filter { $0 != Self.emptyFile }
            if let file = await reader.unreadable(files).min() { return file }
            switch context.key {
            case .sources, .directory: reader.shareCheckout(files)
            // A secret may have fetched them, and a Dockerfile may have their checksums.
            case .git, .download: break
            }
        }
        return nil
    }

    /// Returns the base's layers in `wanted` that can be pulled without a login.
    ///
    /// - Parameter isPublic: false if they may come from the client's mirror, which other scopes may not reach.
    private func provedLayers(
        of base: BaseImage, among wanted: Set<BlobDigest>, for reader: ScopeAccess.Reader, _ downloader: BlobDownloader,
        isPublic: Bool
    ) async
        -> [BlobDigest]
    {
        let layers = zip(base.manifest.layers, base.config.diffIDs).filter { wanted.contains($0.1) }
        let proved = try? await mapBounded(layers, atOnce: Self.proofsAtOnce) { blob, diffID in
            try await proofs.run(diffID) {
                guard await !reader.unreadable([diffID]).isEmpty else { return }
                try await downloader.prove(blob, unpacksTo: diffID, of: base.reference) { _ in }
                if isPublic { access.notePublic(diffID) } else { reader.grant([diffID]) }
            }
            return diffID
        }
        return proved ?? []
    }
}

extension ExecRequest {
    /// The images of registries that the step is built on or reads.
    var bases: [BaseImage] {
        ([parent] + sources.values).compactMap { if case .base(let image) = $0.root { image } else { nil } }
    }
}
