// Deletes one marker, and no other tag.
import Images
import Publishing
import Registry

extension VendorDeleters {
    /// Markers of werf or an earlier weft may share a manifest, and deleting it would take the others too. So the tag
    /// gets a manifest of its own first.
    ///
    /// - Parameter labels: what the marker must still say if the deletion fails.
    func deleteMarker(_ tag: String, of markers: MarkerImages, keeping labels: [String: String] = [:]) async throws {
        let client = markers.client
        let repository = markers.repository
        guard try await markers.put(tag, labels: labels.merging([MarkerImages.tagKey: tag]) { $1 }) else {
            throw CleanupError("\(repository):\(tag) is immutable, so it cannot be deleted")
        }
        let written = try await client.manifest(.tag(tag), of: repository)
        // A replica may still serve the manifest that the tag had before.
        guard case .image(let image) = try written.decoded(),
            try ImageConfig(try await client.document(image.config, of: repository)).config.labels[MarkerImages.tagKey]
                == tag
        else { throw CleanupError("\(repository):\(tag) changed while it was being deleted: try again") }
        try await delete(Deletion(id: .init(repository: repository, digest: written.digest), tags: [tag]))
    }
}
