// Caches which layers a build has just uploaded or found in its repo.
import Digests
import Images
import Layers
import Synchronization
import Tasks

/// Images on one base ask the registry for each of its layers only once. An answer expires after `ageMax`.
final class UploadedLayers: Sendable {
    typealias Upload = LayerPusher.Pushed

    private struct Key: Hashable {
        let diffID: BlobDigest
        let inherited: Descriptor?
        let compression: CompressionSetting?
    }

    /// A registry may collect a blob that no manifest names. After this it is asked again.
    static let ageMax = Duration.seconds(30)

    private let known = Mutex<[Key: (descriptor: Descriptor, time: ContinuousClock.Instant)]>([:])
    private let flights = SingleFlight<Key>()
    private let now: @Sendable () -> ContinuousClock.Instant

    init(now: @escaping @Sendable () -> ContinuousClock.Instant = { .now }) { self.now = now }

    /// Runs `upload` unless it has just succeeded for the same layer.
    ///
    /// - Parameter compression: that of the blob which `upload` makes for the layer, if it makes one.
    func ensure(_ layer: ImageLayer, as compression: CompressionSetting? = nil, _ upload: () async throws -> Upload)
        async throws -> Upload
    {
        let key = Key(diffID: layer.diffID, inherited: layer.blob, compression: compression)
        return try await flights.run(key) {
            if let found = known.withLock({ $0[key] }), now() < found.time + Self.ageMax {
                return (found.descriptor, false)
            }
            let uploaded = try await upload()
            known.withLock { $0[key] = (uploaded.descriptor, now()) }
            return uploaded
        }
    }

    func forget() { known.withLock { $0 = [:] } }
}
