// Fetches many small blobs from one node, such as the files of a context or of a listed layer.

import BlobStore
import Digests
import HTTPMessages
import HTTPTypes
import MeshProtocol
import NodeState
import PeerConnections
import Transport

struct FileDownload {
    /// The digests of one request fit in `BlobService.listBytesMax`.
    private static let batchCount = 100_000

    private let address: PeerAddress
    private let links: PeerLinks
    private let store: Store

    init(from address: PeerAddress, over links: PeerLinks, into store: Store) {
        self.address = address
        self.links = links
        self.store = store
    }

    /// Gives the bytes that came. The node leaves out what it lacks.
    @discardableResult
    func fetch(_ wanted: [BlobDigest], progress: (Int64) -> Void = { _ in }) async throws -> Int64 {
        var byteCount: Int64 = 0
        for start in stride(from: 0, to: wanted.count, by: Self.batchCount) {
            let list = wanted[start...].prefix(Self.batchCount).map(\.description).joined(separator: "\n")
            let (head, body) = try await links.stream(to: address).request(
                .peer(.post, PeerPath.wantedFiles), body: Body(Array(list.utf8)), pace: PeerTimeouts.bytes)
            defer { body.abandon() }
            guard head.status == .ok else { break }
            _ = try await FileFrames.read(body, into: store) {
                byteCount += $0
                progress($0)
            }
        }
        return byteCount
    }
}
