// Keeps layers as blobs only, for a process that may not create their owners, devices and whiteouts.
package import Digests
package import Layers

/// The form says how a process keeps the layers that it receives.
package enum LayerForm: Sendable {
    /// As directories that can be mounted.
    case unpacked
    /// As a record that names a blob. A process with unpacked layers takes such a layer for a damaged one, and replaces it.
    case packed
}

extension LayerDirectory {
    /// Keeps the layer in this process's form, after checking that a blob of the store holds it.
    package func add(_ blob: BlobDigest, expecting diffID: BlobDigest, checkpoint: @escaping Checkpoint = {}) throws {
        guard form == .packed else {
            try unpack(blob, expecting: diffID, checkpoint: checkpoint)
            return
        }
        try pins.leaseBlobs([blob])
        if !contains(diffID) {
            try FetchedLayer(blob: blob, diffID: diffID, layers: self, checkpoint: checkpoint).addRecord()
        }
        // Another process may have placed the layer with another blob.
        try verify(blob, unpacksTo: diffID, checkpoint: checkpoint)
    }

    /// The forms of a layer that are in the store.
    func storedBlobs(of known: LayerRecord) -> [CompressedBlob] {
        known.blobs.filter { blobs.size($0.digest) == $0.byteCount }
    }

    /// The blobs that stand for the files of a packed layer; empty for any other.
    func packedBlobs(of diffID: BlobDigest) -> [CompressedBlob] {
        guard !hasFiles(diffID), let known = readRecord(of: diffID) else { return [] }
        return storedBlobs(of: known)
    }

    /// Compares the files of two layers of the store, in either form.
    package func differences(
        of first: BlobDigest, _ second: BlobDigest, checkpoint: @escaping Checkpoint = {}
    ) throws -> LayerDifferences {
        guard form == .packed else {
            let hold = try hold([first, second])
            defer { withExtendedLifetime(hold) {} }
            return try LayerComparison.differences(of: known(first).path, known(second).path, checkpoint: checkpoint)
        }
        func listing(_ diffID: BlobDigest) throws -> LayerListing {
            let blob = try compressed(diffID, cores: 1, checkpoint: checkpoint)
            return try reading(blob.digest) { try LayerListing($0, checkpoint: checkpoint) }
        }
        return try listing(first).differences(from: listing(second))
    }
}
