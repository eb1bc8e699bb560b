// An image that a Dockerfile builds, as one name of one document of werf.yaml asks for it.
import GoCompat
package import Images
package import Stages

package struct DockerfileImage: Sendable, Equatable {
    /// "" for the nameless image.
    package internal(set) var name: String
    /// False for an intermediate image: not exported to the final repo.
    package var final = true
    /// The image's own cache version, or the project's: one replaces the other.
    package var cacheVersion = ""
    /// Never empty: the forced platforms, the image's, the project's, or the host's.
    package var platforms: [Platform] = []
    /// Relative to `context`, cleaned ("./a//b" is "a/b"). It may leave the context, but not the project.
    package var dockerfile: String
    /// Relative to the project's root, cleaned; "" is the root itself.
    package var context = ""
    /// Files outside git that join the context: relative to `context`, cleaned, in the order of the file.
    package var contextAddFiles: [String] = []
    /// nil: the last stage of the Dockerfile.
    package var target: String?
    /// Ordered by key.
    package var args: [BuildArgument] = []
    /// As written, which is how werf's digest has them. Each is a valid `HostEntry`.
    package var addHost: [String] = []
    package var network: String?
    package var secrets: [Secret] = []
    package var ssh = SSHSource.standard
    package var staged = false
    package var dependencies: [Dependency] = []
    /// Merged with the project's; nil with `--skip-image-spec-stage`.
    package var imageSpec: ImageSpec?
    /// The image's own, or else the project's.
    package var compression: ImageCompression?
    package var werfVersion = WerfVersion.two
    /// Set for an image of `weft docker build`, which has Docker's rules and no digest of werf's.
    package var docker: DockerInputs?
    package var location: ConfigLocation

    package init(name: String, dockerfile: String, location: ConfigLocation) {
        self.name = name
        self.dockerfile = dockerfile
        self.location = location
    }

    /// How werf's messages call the image: "~" when it has no name.
    package var displayName: String { name.isEmpty ? "~" : name }

    package var sshSources: [SSHSource] { docker?.ssh ?? [ssh] }

    /// From the project's root.
    package var dockerfilePath: String { GoPath.clean(RelativePath.join(context, dockerfile)) }

    package var isDockerfileInContext: Bool { RelativePath.clean(dockerfile) != nil }

    /// From the project's root. The first that exists is the image's ignore file.
    package func ignoreFilePaths(in version: WerfVersion) -> [String] {
        let names = version.ignoreFileSuffixes
        return names.map { dockerfilePath + $0 } + names.map { RelativePath.join(context, $0) }
    }

    /// Returns werf 3's ignore file where werf 2 has another or none.
    package func containerignore(in files: any ProjectFiles) throws -> String? {
        let path = try ignoreFilePaths(in: .three).first(where: files.isAnywhere)
        return path.flatMap { ignoreFilePaths(in: .two).contains($0) ? nil : $0 }
    }
}

package struct BuildArgument: Sendable, Hashable {
    package let name: String
    package let value: String
    /// werf decodes a YAML scalar and prints it with Go's `%v`: `3.10` is 3.1, `yes` is true, and nothing is `<nil>`.
    package let werfValue: String

    package init(name: String, value: String, werfValue: String? = nil) {
        self.name = name
        self.value = value
        self.werfValue = werfValue ?? value
    }
}

/// "This image is built after `image`, and learns its name."
package struct Dependency: Sendable, Hashable {
    package enum ImportType: String, Sendable, Hashable, CaseIterable {
        case imageName = "ImageName"
        case imageTag = "ImageTag"
        case imageRepo = "ImageRepo"
        case imageID = "ImageID"
        case imageDigest = "ImageDigest"
    }

    package struct Import: Sendable, Hashable {
        package let type: ImportType
        /// Unique over all dependencies and args of the image.
        package let targetBuildArg: String

        package init(type: ImportType, targetBuildArg: String) {
            self.type = type
            self.targetBuildArg = targetBuildArg
        }
    }

    package let image: String
    package let imports: [Import]

    package init(image: String, imports: [Import]) {
        self.image = image
        self.imports = imports
    }
}
