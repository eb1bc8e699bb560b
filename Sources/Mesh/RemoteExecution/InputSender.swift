// Uploads context files and layers from this host to one node.
import BlobExchange
import BlobStore
import BuildInputs
import Digests
import Fetching
import HTTPMessages
import HTTPTypes
import Images
import Linux
import MeshProtocol
import NodeState
import PeerConnections
import Reports
import Solver
import Stages
import Transport

struct InputSender {
    private let address: PeerAddress
    private let build: RemoteWorker.Build

    init(to address: PeerAddress, for build: RemoteWorker.Build) {
        self.address = address
        self.build = build
    }

    func send(_ wanted: [BlobDigest], of shipment: RequestFiles) async throws {
        let connection = try await build.links.stream(to: address)
        let body = Body()
        async let answer = connection.request(.peer(.post, PeerPath.files), body: body)
        do {
            try await withTaskExecutorPreference(build.threads) {
                for reading in shipment.readings(of: wanted) {
                    var sink = FileStreamSink(body, reading.digests) {
                        try Task.checkCancellation()
                        BlockingThreads.pause()
                    }
                    try reading.read(into: &sink)
                    try sink.flush()
                }
            }
            body.finish()
        } catch {
            body.fail(error)
            throw error
        }
        try await check(try await answer, "files")
    }

    func send(layer diffID: BlobDigest, _ report: @escaping @Sendable (BuildEvent) -> Void) async throws {
        try await BlobDirectory.retryingAfterDamage {
            let blob = try await build.threads.run { [store = build.store] in
                do {
                    return try store.layers.compressed(diffID, cores: 2) { try Task.checkCancellation() }
                } catch StoreError.absentLayer {
                    throw LostLayer(inStore: diffID)
                } catch StoreError.notReproducible {
                    try LayerCheck(of: store.layers).setAsideUnlessExportable(diffID)
                    throw LostLayer(inStore: diffID)
                }
            }
            try await send(blob: blob.digest, blob.byteCount, of: diffID, report)
        }
    }

    func send(
        _ blob: Descriptor, holding diffID: BlobDigest, of image: BaseImage,
        _ report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws {
        try await BlobDirectory.retryingAfterDamage {
            try await build.fetcher.blobs.fetch(blob, of: image.reference, report: report)
            try await send(blob: blob.digest, blob.size, of: diffID, report)
        }
    }

    /// Throws `StoreError.corrupt` if the node rejects the bytes and the store's blob is damaged.
    private func send(
        blob: BlobDigest, _ byteCount: Int64, of diffID: BlobDigest, _ report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws {
        let connection = try await build.links.stream(to: address)
        var head = HTTPRequest.peer(.put, PeerPath.blob(blob))
        head.headerFields[.weftSize] = String(byteCount)
        let body = Body()
        async let answer = connection.request(head, body: body)
        do {
            try await BlobSender(store: build.store, threads: build.threads).send(blob, byteCount, into: body) {
                report(
                    .transferred(Transfer(.push, subject: "\(address)", blob: blob), byteCount: $0, total: byteCount))
            }
        } catch is Body.Failure {
            // The node stopped reading. Its answer says why: it has the blob already, or no space for it.
        }
        let response: (head: HTTPResponse, body: Body) = try await answer
        defer { response.body.abandon() }
        if response.head.status == .unprocessableContent {
            try await build.threads.run { [blobs = build.store.blobs] in try blobs.verify(blob) }
        }
        try await check(response, "the layer \(diffID)")
        try await unpack(ShippedLayer(diffID: diffID, blob: blob, byteCount: byteCount, holders: []))
    }

    /// Has the node unpack a layer whose blob it has received.
    private func unpack(_ layer: ShippedLayer) async throws {
        let desk = try await build.links.node(at: address).desk
        let lacking = try await desk.lacking(NeedsQuery(objects: [], layers: [layer]))
        guard lacking.layers.isEmpty else {
            throw TransientNodeError("\(address) did not accept the layer \(layer.diffID)")
        }
    }

    private func check(_ answer: (head: HTTPResponse, body: Body), _ what: String) async throws {
        guard answer.head.status.kind != .successful else { return answer.body.abandon() }
        throw TransientNodeError(
            "\(address) did not accept \(what): \(await PeerLinks.text(of: answer.body, answer.head))")
    }
}
