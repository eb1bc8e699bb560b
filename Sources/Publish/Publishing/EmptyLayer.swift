// Provides the one layer of service images and of images without files.
package import Digests
package import Images
import Layers

/// The layer is a compressed tar without entries. It exists because some registries reject a manifest without layers.
package struct EmptyLayer {
    package let document: EncodedDocument
    package let diffID: BlobDigest

    /// Two blocks of zeros end a tar.
    private static let tar = [UInt8](repeating: 0, count: 1_024)

    package static func make() throws -> EmptyLayer { try make(as: .standard) }

    static func make(as setting: CompressionSetting) throws -> EmptyLayer {
        let layer = try CompressedDocument(tar, as: setting)
        return EmptyLayer(document: layer.document, diffID: layer.diffID)
    }

    /// Marks the history entry of a layer that is there only because ECR rejects a manifest without one.
    private static let placeholderComment = "weft: placeholder layer"

    /// Gives an image without layers this one. It goes to the first history entry, so the list of instructions stays.
    func addAsPlaceholder(to config: inout ImageConfig) {
        config.diffIDs = [diffID]
        if config.history.isEmpty { config.history = [HistoryEntry(created: config.created)] }
        config.history[0].isEmptyLayer = false
        config.history[0].comment = Self.placeholderComment
        config.alignHistory()
    }

    /// Undoes `addAsPlaceholder`; any other image is left as it is.
    static func removePlaceholder(from config: inout ImageConfig) {
        guard config.diffIDs == [BlobDigest(of: tar)], let first = config.history.first,
            first.comment == placeholderComment
        else { return }
        config.diffIDs = []
        config.history[0] = HistoryEntry(
            created: first.created, createdBy: first.createdBy, comment: "weft", isEmptyLayer: true)
        if first.createdBy.isEmpty { config.history.removeFirst() }
    }
}
