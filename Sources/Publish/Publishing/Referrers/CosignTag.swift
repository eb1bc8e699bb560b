// Names the tags at which cosign keeps what belongs to a manifest, and merges those of two repos.
import Digests
import Images

/// This is a kind of cosign tag. A merge never drops a layer that the target has.
package enum CosignTag: String, CaseIterable, Sendable {
    case signatures = "sig"
    case attestations = "att"
    case sbom

    enum Merge {
        /// The target has every layer of the source.
        case keep
        /// The source has every layer of the target.
        case replace
        case union(Manifest, config: EncodedDocument)
        case conflict
    }

    func name(for subject: BlobDigest) -> String { Referrer.tag(of: subject) + "." + rawValue }

    /// Each layer is one signature or attestation. Signatures of one payload share a blob and differ in their annotations,
    /// so whole descriptors are compared.
    func merge(_ source: Manifest, into target: Manifest?) -> Merge {
        guard let target else { return .replace }
        let held = Set(target.layers)
        if held.isSuperset(of: source.layers) { return .keep }
        if held.isSubset(of: source.layers) { return .replace }
        // An SBOM is a single layer.
        guard self != .sbom else { return .conflict }
        let layers = target.layers + source.layers.filter { !held.contains($0) }
        var config = ImageConfig(platform: Platform(os: "", architecture: ""))
        config.diffIDs = layers.map(\.digest)
        config.alignHistory()
        let encoded = EncodedDocument(bytes: config.encoded().bytes, mediaType: target.config.mediaType)
        let manifest = Manifest(
            mediaType: target.mediaType, config: encoded.descriptor, layers: layers, annotations: target.annotations)
        return .union(manifest, config: encoded)
    }
}
