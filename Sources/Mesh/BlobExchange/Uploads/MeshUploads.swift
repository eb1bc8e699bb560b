// A client's side of uploads: under the layer's lock its holder uploads it, or else it streams through this host.
import BlobStore
package import Digests
package import Fetching
import HTTPMessages
import HTTPTypes
package import Images
package import Layers
import Linux
import MeshProtocol
import NodeState
import PeerConnections
package import Registry
package import Reports
import Synchronization
import Transport

package final class MeshUploads: LayerUploads {
    struct Route: Hashable {
        let node: String
        let repository: RepositoryName
    }

    let layers: PeerLayers
    let buildClass: String
    /// The registries whose tokens may go to nodes.
    let tokenRegistries: [String]
    /// Why a node does not upload to a repository; it is not asked again in this build.
    let obstacles = Mutex<[Route: Obstacle]>([:])
    private let isHinted = Atomic(false)
    private let isWarned = Atomic(false)
    private let isCompressionHinted = Atomic(false)

    package init(_ layers: PeerLayers, buildClass: String, tokenRegistries: [String]) {
        self.layers = layers
        self.buildClass = buildClass
        self.tokenRegistries = tokenRegistries
    }

    package func upload(
        _ layer: LayerUpload, with client: RegistryClient, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Descriptor? {
        let holders = layers.workers(with: [layer.diffID] + layer.above)
        guard !holders.isEmpty else { return nil }
        if let blob = layer.blob, try await client.blobExists(blob.digest, of: layer.repository) { return blob }
        for holder in holders {
            // After wrong bytes the holder checks its disk, and compresses the layer anew.
            for isDoubted in [false, true] {
                let found = try await blob(
                    of: layer.diffID, as: layer.blob, compression: layer.compression, at: holder, isDoubted: isDoubted,
                    report)
                guard let blob = found else { break }
                do {
                    try await push(blob, of: layer, from: holder, client, report)
                    return blob
                } catch let failure as PeerBlobStream.Failure {
                    try layers.distrustOrThrow(holder, failure.cause)
                    report(.detail("\(holder.name) did not send the layer \(layer.diffID): \(failure.cause)"))
                    break
                } catch let error as RegistryError where error.isBroken {
                    report(.detail("the registry rejected the layer \(layer.diffID) of \(holder.name): \(error)"))
                }
            }
        }
        return nil
    }

    package func blob(of diffID: BlobDigest, compression: CompressionSetting) async throws -> Descriptor? {
        for holder in layers.workers(with: [diffID]) {
            if let blob = try await blob(of: diffID, compression: compression, at: holder) { return blob }
        }
        return nil
    }

    /// Nil when the holder lacks the layer, or has it in another blob or compression than the one that is wanted.
    func blob(
        of diffID: BlobDigest, as wanted: Descriptor? = nil, compression setting: CompressionSetting = .standard,
        at holder: NodePlace, isDoubted: Bool = false, _ report: (BuildEvent) -> Void = { _ in }
    ) async throws -> Descriptor? {
        let found = try? await layers.blob(
            of: diffID, at: holder, isDoubted: isDoubted,
            compression: setting == .standard ? nil : setting.description, preferred: wanted?.digest)
        try Task.checkCancellation()
        guard let found else { return nil }
        if let blob = wanted { return blob.digest == found.blob && blob.size == found.byteCount ? blob : nil }
        if found.compression != setting.description {
            if !isCompressionHinted.exchange(true, ordering: .relaxed) {
                report(
                    .warning(
                        "layers are fetched and compressed on this host: \(holder.name) can't compress with "
                            + "\(setting.format) at level \(setting.level): see its log"))
            }
            return nil
        }
        return Descriptor(mediaType: setting.format.mediaType, digest: found.blob, size: found.byteCount)
    }

    private func push(
        _ blob: Descriptor, of layer: LayerUpload, from holder: NodePlace, _ client: RegistryClient,
        _ report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws {
        let request = UploadRequest(
            buildClass: buildClass, repository: layer.repository, diffID: layer.diffID, blob: blob.digest)
        let transfer = Transfer(.push, subject: layer.subject, blob: blob.digest)
        let progress: @Sendable (Int64) -> Void = { report(.transferred(transfer, byteCount: $0, total: blob.size)) }
        try await withLock(request, size: blob.size) {
            try await client.pushBlob(
                blob.digest, size: blob.size, to: layer.repository, mountFrom: layer.mountFrom, progress: progress,
                delegate: {
                    guard let obstacle = try await delegate(request, to: holder, client, progress) else {
                        progress(blob.size)
                        report(.detail("\(holder.name) uploaded the layer \(layer.diffID) to \(layer.repository)"))
                        return true
                    }
                    let text = "layers reach \(layer.repository.registry) through this host: \(obstacle.reason)"
                    if obstacle.isDefault {
                        if !isHinted.exchange(true, ordering: .relaxed) { report(.detail(text)) }
                    } else if !isWarned.exchange(true, ordering: .relaxed) {
                        report(.warning(text))
                    }
                    return false
                }, source: source(of: blob, at: holder))
        }
    }

    private func source(of blob: Descriptor, at holder: NodePlace) async -> BlobSource {
        let blobs = layers.store.blobs
        let size = try? await layers.threads.run { try blobs.verifiedSize(blob.digest) }
        if size == blob.size, let file = try? OwnedBlob(blobs.open(blob.digest)) {
            return { try file.read($0, $1) }
        }
        let stream = PeerBlobStream(blob.digest, at: holder, layers.links)
        return { try await stream.read($0, $1) }
    }
}
