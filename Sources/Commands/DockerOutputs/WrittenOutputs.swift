// What the outputs of one image came to, for people and under BuildKit's keys for scripts.
import Digests
import GoCompat
import Images
import Publishing

package struct WrittenOutputs: Sendable {
    private typealias Written = (identity: ImageIdentity, output: BuildOutput)

    /// A line for each output.
    package private(set) var summary: [String] = []
    /// Pushed ones come first, so the digest that scripts get is one that a registry has.
    private var images: [Written] = []

    mutating func add(_ output: BuildOutput, _ identity: ImageIdentity?, summary line: String) {
        summary.append(line)
        if let identity { images.append((identity, output)) }
    }

    /// What `-q` prints and `--iidfile` holds: the digest of the config, or of the index if there is one.
    package var imageID: String? {
        images.first.map { ($0.identity.config ?? $0.identity.descriptor.digest).description }
    }

    /// The content of `--metadata-file`.
    func metadata(adding others: [String: CanonicalJSON]) -> [UInt8] {
        guard let (identity, output) = images.first else { return CanonicalJSON.object(others).bytes }
        var members = Self.response(identity, names: output.image.names.map(\.normal)).mapValues(CanonicalJSON.text)
        members["containerimage.descriptor"] = identity.descriptor.json
        return CanonicalJSON.object(members.merging(others) { $1 }).bytes
    }

    /// BuildKit's `ExporterResponse`. For each key the first output counts, except that a client writes the index.json of a
    /// layout from the descriptor and the names.
    package var response: [String: String] {
        var all: [String: String] = [:]
        for (identity, output) in images {
            let own = Self.response(
                identity, names: output.image.names.map { output.kind == .image ? $0.text : $0.normal })
            all.merge(own) { first, _ in first }
            guard case .clientDirectory = output.destination else { continue }
            for key in ["containerimage.descriptor", "image.name"] { all[key] = own[key] ?? all[key] }
        }
        return all
    }

    /// buildx takes the config's digest for `--iidfile` and `-q`, or without one the image's. It decodes the descriptor
    /// for `--metadata-file`, and to join the images of several nodes.
    static func response(_ identity: ImageIdentity, names: [String]) -> [String: String] {
        var response = [
            "containerimage.digest": identity.descriptor.digest.description,
            "containerimage.descriptor": Base64.encode(identity.descriptor.json.bytes),
        ]
        response["containerimage.config.digest"] = identity.config?.description
        if !names.isEmpty { response["image.name"] = names.joined(separator: ",") }
        return response
    }
}
