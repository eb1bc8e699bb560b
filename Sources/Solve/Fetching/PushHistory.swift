// Remembers where this host pushed each layer, to mount or download it from there later.
package import BlobStore
package import Digests
package import Images

/// Its records are hints: the registry decides about a mount, and a download is checked against the diff ID.
package struct PushHistory: Sendable {
    package struct Push: Sendable {
        package let repository: RepositoryName
        package let blob: Descriptor
    }

    private static let registriesMax = 4

    /// By diff ID, a line `REPOSITORY HEX SIZE` for each registry, the latest first.
    private let records: BoundedRecords

    package init(_ store: Store) { records = store.records(.pushedLayers) }

    package func pushes(of diffID: BlobDigest) -> [Push] { Self.parse(records.text(for: diffID)) }

    /// A push succeeds whether or not this can be written.
    package func note(_ diffID: BlobDigest, as blob: Descriptor, in repository: RepositoryName) {
        _ = try? records.update(diffID) { text in
            let others = Self.parse(text).filter { $0.repository.registry != repository.registry }
            return ([Push(repository: repository, blob: blob)] + others).prefix(Self.registriesMax)
                .map { "\($0.repository) \($0.blob.digest.hex) \($0.blob.size)\n" }.joined()
        }
    }

    private static func parse(_ text: String?) -> [Push] {
        (text ?? "").split(separator: "\n").compactMap { line in
            let fields = line.split(separator: " ")
            guard fields.count == 3, let repository = try? RepositoryName(String(fields[0])),
                let digest = BlobDigest(hex: fields[1]), let size = Int64(fields[2])
            else { return nil }
            // No manifest gets this descriptor, and unpacking tells the compression by the first bytes.
            return Push(
                repository: repository, blob: Descriptor(mediaType: .dockerLayerGzip, digest: digest, size: size))
        }
    }
}
