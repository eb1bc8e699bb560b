// What `weft docker build` gives an image beside what werf.yaml can.
import Images
package import Stages

package struct DockerInputs: Sendable, Equatable {
    package enum NamedContext: Sendable, Equatable {
        /// By its name in `ContentSource.directory`.
        case directory(String)
        case image(String)
        /// An image that is in no registry, by the name that `DockerBuildInputs.image` takes.
        case link(String)
    }

    /// `--shm-size` and `--ulimit`, for each RUN.
    package struct Resources: Sendable, Equatable {
        package var sharedMemoryBytes: Int64?
        package var ulimits: [Ulimit] = []

        package init() {}
    }

    package var scanner: SBOMScanner?
    /// The last part of the repository in its first tag.
    package var repositoryName: String?
    package var resources = Resources()
    /// Mounts get these agents and no others.
    package var ssh: [SSHSource]
    /// Go into the image itself, so that an image on top of it inherits them.
    package var labels: [String: String] = [:]
    private let contexts: [String: NamedContext]

    package init(contexts: [String: NamedContext], ssh: [SSHSource]) {
        self.contexts = Dictionary(contexts.map { (Self.key($0.key), $0.value) }) { first, _ in first }
        self.ssh = ssh
    }

    /// What takes the place of an image or a stage. As in BuildKit, `scratch` and `context` can't be replaced.
    package func context(named name: String) -> NamedContext? {
        contexts.isEmpty || name == "scratch" || name == "context" ? nil : contexts[Self.key(name)]
    }

    /// `alpine` and `docker.io/library/alpine:latest` are one name.
    private static func key(_ name: String) -> String { (try? ImageReference(name))?.normal ?? name }
}
