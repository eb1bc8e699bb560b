// The places where werf 2 and werf 3 build different images from a project that does not state its version.

package struct VersionDifference: Sendable, Equatable {
    /// Nil where it may affect every image.
    let image: String?
    package let location: ConfigLocation
    /// A sentence without its period, which says what each version does.
    package let text: String
}

extension VersionDifference {
    /// - Parameters:
    ///   - two: an image by werf 2's rules.
    ///   - three: the same image by werf 3's.
    static func first(between two: StapelImage, and three: StapelImage) -> VersionDifference? {
        for (old, new) in zip(two.git, three.git) {
            let stage = GitMappingList.stages.first { old.stageDependencies[$0] != new.stageDependencies[$0] }
            guard let stage else { continue }
            return VersionDifference(
                image: two.name, location: old.location,
                text: "the git mapping has no `stageDependencies` for `\(stage.rawValue)`, so werf 3 runs that stage "
                    + "again when a file changes, and werf 2 keeps its old result")
        }
        return zip(two.imports, three.imports).first { $0.files != $1.files }.map { old, _ in
            VersionDifference(
                image: two.name, location: old.location,
                text: "another import writes into this one's target, so werf 3 copies both, and werf 2 leaves that "
                    + "directory out of this one")
        }
    }

    static func first(in image: DockerfileImage, _ files: any ProjectFiles) throws -> VersionDifference? {
        if image.staged, let spec = image.imageSpec {
            return VersionDifference(
                image: image.name, location: spec.location,
                text: "werf 3 applies `imageSpec` to the staged image \(image.displayName), and werf 2 ignores it")
        }
        return try image.containerignore(in: files).map { path in
            VersionDifference(
                image: image.name, location: ConfigLocation(file: path, line: 0),
                text: "werf 3 reads this ignore file, and werf 2 copies the files that it excludes")
        }
    }
}

extension Project {
    /// Returns the first difference that affects one of `images`; nil also for a project that states its version.
    package func versionDifference(in images: [ProjectImage], files: ProjectFileSet) throws -> VersionDifference? {
        guard !isWerfVersionStated else { return nil }
        let names = Set(images.map(\.name))
        if let known = differences.first(where: { $0.image.map(names.contains) ?? true }) { return known }
        for case .dockerfile(let image) in images {
            if let found = try VersionDifference.first(in: image, files.ignoreFiles) { return found }
        }
        return nil
    }
}
