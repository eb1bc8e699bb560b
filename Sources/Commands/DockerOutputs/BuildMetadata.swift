// What `--iidfile` and `--metadata-file` say of an image, under BuildKit's keys.
import Digests
import Images
import Publishing

struct BuildMetadata {
    private var image: (identity: ImageIdentity, names: [ImageReference], isPushed: Bool)?

    /// The first image that was pushed counts, since its digest is what gets deployed; without one, the first of all.
    mutating func note(_ identity: ImageIdentity, names: [ImageReference], isPushed: Bool) {
        if image == nil || isPushed && image?.isPushed == false { image = (identity, names, isPushed) }
    }

    var imageID: String? { image.map { ($0.identity.config ?? $0.identity.descriptor.digest).description } }

    var json: [UInt8] {
        var members: [String: CanonicalJSON] = [:]
        if let (identity, names, _) = image {
            members["containerimage.config.digest"] = identity.config.map { .text($0.description) }
            members["containerimage.digest"] = .text(identity.descriptor.digest.description)
            members["containerimage.descriptor"] = identity.descriptor.json
            if !names.isEmpty { members["image.name"] = .text(names.map(\.normal).joined(separator: ",")) }
        }
        return CanonicalJSON.object(members).bytes
    }
}
