// The formats in which a layer's tar is packed.

/// The raw value is the name in flags and in werf.yaml.
package enum LayerCompression: String, CaseIterable, Sendable, CustomStringConvertible {
    case gzip, zstd
    /// The blob is the tar itself, so its digest is the diff ID.
    case uncompressed = "none"

    package var description: String { rawValue }

    package var levels: ClosedRange<Int> {
        switch self {
        case .gzip: 0...9
        case .zstd: 1...22
        case .uncompressed: 0...0
        }
    }

    package var defaultLevel: Int {
        switch self {
        case .gzip: 1
        case .zstd: 3
        case .uncompressed: 0
        }
    }

    /// `ImageForm` renames it for the manifest that it ends up in.
    package var mediaType: MediaType {
        switch self {
        case .gzip: .dockerLayerGzip
        case .zstd: .dockerLayerZstd
        case .uncompressed: .dockerLayerTar
        }
    }
}
