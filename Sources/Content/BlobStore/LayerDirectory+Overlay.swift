// Holds a chain of layers for a mount, and merges its lower end into one directory.
package import Digests
package import Layers
package import SystemPackage

extension LayerDirectory {
    /// Keeps all that a mount of `diffIDs` uses in the store while the result lives.
    package func hold(_ diffIDs: [BlobDigest]) throws -> PinHold { try LayerStack(diffIDs, in: self).hold() }

    /// One directory with the files of all `diffIDs`, bottom first, whiteouts applied; kept by chain id. It stands for
    /// a chain's lower end: nothing may lie below it.
    package func flattened(_ diffIDs: [BlobDigest], checkpoint: @escaping Checkpoint = {}) throws -> FilePath {
        try FlatLayers(diffIDs, in: self).files(checkpoint)
    }
}
