// Reads and adds the fingerprints that the mesh keeps of an image's builds. Nothing here can fail the build.

import Digests
import MeshAccess
import MeshProtocol
import PeerConnections
import RPC
import Settings
import Stages
import Tasks

struct MeshFingerprints: Sendable {
    private static let additionsAtOnce = 32
    /// As for records. All additions share it, so that a silent node delays the end of a build only once.
    private static let timeout = Duration.seconds(5)

    private let connection: MeshConnection
    private let partition: String

    /// Nil where the client's config turns records off.
    init?(_ connection: MeshConnection, for tenant: Tenant) {
        guard connection.client.settings.records else { return nil }
        self.connection = connection
        partition = tenant.partition.name
    }

    var client: String { connection.client.links.system.name }

    func read(_ image: BlobDigest) async -> [StoredFingerprint] {
        var seen: Set<StoredFingerprint> = []
        return await send(image, nil).filter { seen.insert($0).inserted }
    }

    func add(_ additions: [(image: BlobDigest, fingerprint: StoredFingerprint)]) async {
        _ = try? await Deadline.within(Self.timeout, otherwise: CancellationError()) {
            try await mapBounded(additions, atOnce: Self.additionsAtOnce) { await send($0.image, $0.fingerprint) }
        }
    }

    private func send(_ image: BlobDigest, _ added: StoredFingerprint?) async -> [StoredFingerprint] {
        let query = FingerprintQuery(partition: partition, image: image, added: added)
        return await connection.askKeepers(of: image.hex, within: Self.timeout) {
            try await $0.fingerprints(query)
        }.flatMap(\.fingerprints)
    }
}
