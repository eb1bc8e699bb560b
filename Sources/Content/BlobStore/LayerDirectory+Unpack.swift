// Unpacks layers from blobs, and trusts a blob to hold a layer only after its tar was hashed.
package import Digests
package import Layers
package import SystemPackage

extension LayerDirectory {
    /// True when the layer is here, and the blob is known to unpack to it: an image that claims so may be believed.
    package func contains(_ diffID: BlobDigest, as blob: BlobDigest) -> Bool {
        guard contains(diffID) else { return false }
        // A tar is its own layer.
        if blob == diffID || seen.isKnown(blob, of: diffID) { return true }
        guard record(of: diffID)?.blobs.contains(where: { $0.digest == blob }) == true else { return false }
        seen.note(blob, of: diffID)
        return true
    }

    /// Unpacks the layer from a blob of the store, once even when several processes ask at the same time. Where the
    /// layer is here already, the blob is only read and compared. A blob that turns out to be damaged is removed.
    @discardableResult
    package func unpack(
        _ blob: BlobDigest, expecting diffID: BlobDigest, limits: LayerLimits = .standard,
        checkpoint: @escaping Checkpoint = {}
    ) throws -> FilePath {
        let fetched = FetchedLayer(blob: blob, diffID: diffID, layers: self, checkpoint: checkpoint)
        if let path = try fetched.unpack(limits) { return path }
        try verify(blob, unpacksTo: diffID, limits: limits, checkpoint: checkpoint)
        return files(of: diffID)
    }

    /// Checks that a stored blob unpacks to `diffID`. If the store has the layer, the result is recorded and the blob
    /// is not read again.
    package func verify(
        _ blob: BlobDigest, unpacksTo diffID: BlobDigest, limits: LayerLimits = .standard,
        checkpoint: @escaping Checkpoint = {}
    ) throws {
        if contains(diffID, as: blob) { return }
        let reader = LayerReader(limits: limits, checkpoint: checkpoint)
        let actual = try reading(blob) { try reader.diffID(of: $0) }
        guard actual == diffID else { throw LayerError.wrongDiffID(expected: diffID, actual: actual) }
        guard let size = blobs.size(blob) else { return }
        try remember(CompressedBlob(digest: blob, byteCount: size), of: diffID)
        seen.note(blob, of: diffID)
    }

    package func reading<Value>(_ blob: BlobDigest, _ body: (ByteSource) throws -> Value) throws -> Value {
        let file = try blobs.open(blob)
        defer { try? file.close() }
        do {
            return try body(ByteSource(file))
        } catch let error as LayerError {
            // The layer may be invalid, or its blob may have been damaged on this disk. Only the latter is worth
            // another fetch.
            switch error {
            case .damaged, .wrongDiffID, .refused, .exceeded: try blobs.verify(blob)
            case .system, .rootless, .unfit: break
            }
            throw error
        }
    }

    /// Adds a blob that is known to hold the layer to its record, if the blob or its compressor is new.
    func remember(_ blob: CompressedBlob, of diffID: BlobDigest) throws {
        guard let known = record(of: diffID)?.blobs,
            !known.contains(where: { $0 == blob || $0.digest == blob.digest && blob.setting == nil })
        else { return }
        let lock = try lock(diffID) {}
        defer { lock.removeFile() }
        try change(diffID) { $0.add(blob) }
    }
}
