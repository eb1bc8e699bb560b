// Uploads the layers and context files that neither a node nor its peers have, before a request is sent.
import BlobExchange
import BuildInputs
import Digests
import Fetching
import Images
import MeshProtocol
import NodeState
import PeerConnections
import RPC
import Reports
import Scheduling
import Solver
package import Stages
import Transport

extension RemoteWorker {
    var sender: InputSender { InputSender(to: address, for: build) }

    /// Replaces the request's stages of the repo by base images, because the node may not be able to read the repo. It
    /// also returns every layer that no registry has. Changes to the image's config are left out, since no node reads
    /// them.
    func rooted(_ order: ExecRequest) async throws -> (ExecRequest, [ShippedLayer]) {
        var layers: [LayerID] = []
        func root(_ content: StageContent) async throws -> StageContent {
            defer { layers += content.layers }
            guard let image = try await build.fetcher.image(of: content) else {
                return StageContent(root: content.root, layers: content.layers)
            }
            if build.fetcher.isLocal(content.root) {
                for (layer, diffID) in zip(image.manifest.layers, image.config.diffIDs) {
                    layers.append(LayerID(diffID: diffID, byteCount: layer.size))
                }
            }
            return StageContent(root: .base(image), layers: content.layers)
        }
        var rooted = order
        rooted.parent = order.work.needsNothingBelow ? StageContent(root: .scratch) : try await root(order.parent)
        for (stage, content) in order.sources.sorted(by: { $0.key < $1.key }) {
            rooted.sources[stage] = try await root(content)
        }
        // The lowest layers come first, so that an error names the first one that is lost.
        var seen: Set<BlobDigest> = []
        return (rooted, layers.filter { seen.insert($0.diffID).inserted }.map { build.shipped($0, order) })
    }

    /// Makes sure that the node has a layer which the node `holder` built.
    package func provide(_ layer: LayerID, from holder: String) async throws {
        let shipped = ShippedLayer(layer, holders: holder.isEmpty ? [] : [holder])
        try await provide([shipped], try await build.links.node(at: address).desk) { _ in }
    }

    /// Sends the files that neither the node nor its peers have.
    func provide(_ shipment: RequestFiles, _ desk: NodeService) async throws {
        func lacking(_ objects: [BlobDigest]) async throws -> [BlobDigest] {
            let takers = build.claims.takers(of: objects)
            let query = NeedsQuery(objects: objects, layers: [], takers: takers, sender: build.name)
            return try await desk.lacking(query).objects
        }
        for part in shipment.files.parts(of: Self.queryMax) {
            try await supply(try await lacking(part), mayBeSent: { !build.claims.takers(of: $0).isEmpty }, lacking) {
                wanted in
                try await sender.send(wanted, of: shipment)
                build.claims.note(wanted, wereSentTo: try await build.links.node(at: address).name)
            }
        }
    }

    /// Sends the layers that neither the node nor its peers have.
    func provide(_ layers: [ShippedLayer], _ desk: NodeService, _ report: @escaping @Sendable (BuildEvent) -> Void)
        async throws
    {
        guard !layers.isEmpty else { return }
        try await supply(
            try await desk.lacking(NeedsQuery(objects: [], layers: layers)).layers, mayBeSent: { _ in true }
        ) { wanted in
            let open = layers.filter { wanted.contains($0.diffID) }
            return try await desk.lacking(NeedsQuery(objects: [], layers: open)).layers
        } send: { wanted in
            let wanted = await build.remoteCache?.restore(wanted, at: address) ?? wanted
            // This host may reach a holder that the node can't.
            let names = layers.filter { wanted.contains($0.diffID) }
                .map { LayerID(diffID: $0.diffID, byteCount: $0.byteCount) }
            try await build.fetcher.bring(names, report: report)
            for diffID in wanted { try await sender.send(layer: diffID, report) }
        }
    }

    /// Sends the items that no other task of this build is sending. For the rest it waits and asks the node again,
    /// which can then fetch them from the node that got them.
    private func supply(
        _ lacking: [BlobDigest], mayBeSent: ([BlobDigest]) -> Bool, _ ask: ([BlobDigest]) async throws -> [BlobDigest],
        send: ([BlobDigest]) async throws -> Void
    ) async throws {
        var wanted = lacking
        while !wanted.isEmpty {
            try Task.checkCancellation()
            let own = build.claims.claim(wanted)
            if !own.isEmpty {
                defer { build.claims.giveBack(own) }
                // Another task may have sent them to another node since this one was asked.
                let open = mayBeSent(own) ? try await ask(own) : own
                if !open.isEmpty { try await send(open) }
            }
            let others = Set(wanted).subtracting(own)
            if others.isEmpty { return }
            wanted = wanted.filter(others.contains)
            await build.claims.waitForChange(of: wanted)
            wanted = try await ask(wanted)
        }
    }
}

extension RemoteWorker.Build {
    fileprivate func shipped(_ layer: LayerID, _ order: ExecRequest) -> ShippedLayer {
        ShippedLayer(layer, holders: order.holders[layer.diffID, default: []].compactMap { nodeName($0.raw) })
    }
}

extension ShippedLayer {
    init(_ layer: LayerID, holders: [String]) {
        self.init(
            diffID: layer.diffID, blob: nil, byteCount: layer.byteCount, holders: Array(holders.prefix(Self.holdersMax))
        )
    }
}
