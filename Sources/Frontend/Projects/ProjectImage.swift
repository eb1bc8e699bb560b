// An image of werf.yaml, of either kind, and what both kinds have.
package import Images
package import Stages

package enum ProjectImage: Sendable, Equatable {
    case dockerfile(DockerfileImage)
    case stapel(StapelImage)

    package var dockerfile: DockerfileImage? { if case .dockerfile(let image) = self { image } else { nil } }
    package var stapel: StapelImage? { if case .stapel(let image) = self { image } else { nil } }

    /// "" for the nameless image.
    package var name: String {
        switch self {
        case .dockerfile(let image): image.name
        case .stapel(let image): image.name
        }
    }

    /// How werf's messages call the image: "~" when it has no name.
    package var displayName: String { name.isEmpty ? "~" : name }

    package var final: Bool {
        switch self {
        case .dockerfile(let image): image.final
        case .stapel(let image): image.final
        }
    }

    package var platforms: [Platform] {
        switch self {
        case .dockerfile(let image): image.platforms
        case .stapel(let image): image.platforms
        }
    }

    package var location: ConfigLocation {
        switch self {
        case .dockerfile(let image): image.location
        case .stapel(let image): image.location
        }
    }

    package var imageSpec: ImageSpec? {
        switch self {
        case .dockerfile(let image): image.imageSpec
        case .stapel(let image): image.imageSpec
        }
    }

    package var compression: ImageCompression? {
        switch self {
        case .dockerfile(let image): image.compression
        case .stapel(let image): image.compression
        }
    }

    package var secrets: [Secret] {
        switch self {
        case .dockerfile(let image): image.secrets
        case .stapel(let image): image.secrets
        }
    }

    /// A Dockerfile image with `staged: true`.
    package var isStaged: Bool { dockerfile?.staged ?? false }

    /// The project's images that are built before it. Of a Dockerfile image, one for each dependency, so with repetitions.
    package var needs: [String] {
        switch self {
        case .dockerfile(let image): image.dependencies.map(\.image)
        case .stapel(let image): image.needs
        }
    }
}
