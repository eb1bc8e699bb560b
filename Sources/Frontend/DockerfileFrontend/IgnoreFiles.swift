// Finds and reads the ignore file of a Dockerfile image.
package import BuildInputs
import Dockerfiles
import Fetching
import GoCompat
package import Projects

struct IgnoreFiles {
    private let files: any ProjectFiles

    init(_ files: ProjectFileSet) { self.files = files.ignoreFiles }

    /// An ignore file that only the disk has is an error: without it, the files that it excludes would be copied.
    func patterns(of image: DockerfileImage) throws -> IgnorePatterns {
        let patterns = try written(of: image)
        return try image.werfVersion.keepsIgnoredDockerfile ? patterns.keepingDockerfile(of: image) : patterns
    }

    private func written(of image: DockerfileImage) throws -> IgnorePatterns {
        guard let path = try image.ignoreFilePaths(in: image.werfVersion).first(where: files.isAnywhere) else {
            return try IgnorePatterns([])
        }
        guard let bytes = try files.read(path) else {
            throw BuildingError(
                "\(path): is not in the commit, and an ignore file must be committed. Commit it: `git add -f \(path)` and "
                    + "`git commit`; or allow it in config.dockerfile.allowUncommittedDockerignoreFiles")
        }
        return try IgnorePatterns.parse(bytes, name: path)
    }

    /// Whether werf 2 may give the image another context.
    func differsFromWerf2(_ image: DockerfileImage) -> Bool {
        usesContainerignore(image)
            || image.werfVersion.keepsIgnoredDockerfile && (try? patterns(of: image)) != (try? written(of: image))
    }

    private func usesContainerignore(_ image: DockerfileImage) -> Bool {
        containerignore(of: image).map(image.ignoreFilePaths(in: image.werfVersion).contains) ?? false
    }

    /// One for each file that is not read, although werf 3 would read it.
    func warnings(of images: [DockerfileImage]) -> [String] {
        Set(images.filter { !usesContainerignore($0) }.compactMap(containerignore)).sorted().map { path in
            "\(path) is not read, as in werf 2, so the files that it excludes may be copied into images. Rename it to "
                + "\(path.dropLast(".containerignore".count)).dockerignore, or state `# werf-version: 3` in werf.yaml."
        }
    }

    /// `patterns` reports a failure that affects the build.
    private func containerignore(of image: DockerfileImage) -> String? { try? image.containerignore(in: files) }
}

extension IgnorePatterns {
    /// Adds werf's exception for a Dockerfile that the patterns name.
    func keepingDockerfile(of image: DockerfileImage) throws -> IgnorePatterns {
        guard image.isDockerfileInContext, matchesOnlyEqualDepth(image.dockerfile) else { return self }
        return try IgnorePatterns(texts + ["!" + image.dockerfile])
    }
}

extension ContextSpec {
    /// Reads the image's ignore file.
    package init(of image: DockerfileImage, _ files: ProjectFileSet) throws {
        self.init(
            directory: image.context, ignore: try IgnoreFiles(files).patterns(of: image),
            addedPaths: image.contextAddFiles)
    }
}
