// Where `weft export` puts images, and what it calls them there.
import CommandSupport
import DockerOutputs
import Images
package import Projects
import Publishing
package import Solver
package import SystemPackage

package enum ExportTarget: Sendable {
    /// `--tag`: a registry, under names made of the template.
    case registry(TagTemplate)
    /// `--output oci:DIR[:NAME]`
    case layout(FilePath, name: TagTemplate?)
    /// `--output docker-archive:FILE[:REF]`
    case archive(FilePath, name: TagTemplate?)
    /// `--output type=…`, as in `weft docker build`, once for each image.
    case attributes(String)

    private static let layoutPrefix = "oci:"
    private static let archivePrefix = "docker-archive:"

    package static func all(tags: [String], outputs: [String]) throws -> [ExportTarget] {
        guard !tags.isEmpty || !outputs.isEmpty else {
            throw UsageError("specify a destination: --tag REPO:TAG, --output oci:DIR or docker-archive:FILE")
        }
        return try tags.map { .registry(try template($0, of: "--tag")) } + outputs.map(output)
    }

    private static func output(_ text: String) throws -> ExportTarget {
        for prefix in [layoutPrefix, archivePrefix] where text.hasPrefix(prefix) {
            let parts = text.dropFirst(prefix.count).split(
                separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
            guard let path = parts.first, !path.isEmpty else { break }
            let name = try parts.count > 1 ? template(String(parts[1]), of: "--output") : nil
            return prefix == layoutPrefix
                ? .layout(FilePath(String(path)), name: name) : .archive(FilePath(String(path)), name: name)
        }
        if text.hasPrefix("type=") || text.contains(",type=") { return .attributes(text) }
        throw UsageError(
            "--output=\(text): expected oci:DIR[:NAME] or docker-archive:FILE[:NAME], or type=TYPE,KEY=VALUE")
    }

    private static func template(_ text: String, of flag: String) throws -> TagTemplate {
        do {
            return try TagTemplate(text)
        } catch {
            throw UsageError("\(flag): \(error)")
        }
    }

    /// What an export writes on this host. Paths with placeholders are not known before the project is read.
    package var outputs: [String] {
        switch self {
        case .registry: []
        case .layout(let directory, _): OCILayout.paths(in: directory)
        case .archive(let file, _): [file.string]
        case .attributes(let text): OutputPlan.files(of: text).filter { !$0.contains("%") }
        }
    }

    /// Nil for the other spellings.
    func plan(for image: ProjectImage, project: String, contentTag: String, labels: [String: String]) throws
        -> OutputPlan?
    {
        guard case .attributes(let text) = self else { return nil }
        return try OutputPlan(
            exporting: text,
            defaultName: (
                Self.defaultName(image.name, project: project), Self.defaultTag(image.name, project: project)
            ),
            labels: labels,
            platforms: image.platforms
        ) { try Self.template($0, of: "--output").text(TagTemplate.Values(image: image.name, contentTag: contentTag)) }
    }

    /// Refuses what it can before anything is built, and gives warnings.
    package static func prepare(_ targets: [ExportTarget], for images: [ProjectImage], project: String) throws
        -> [String]
    {
        var taken: [String: String] = [:]
        var warnings: [String] = []
        for target in targets {
            try target.checkPlatforms(of: images)
            guard case .attributes = target else {
                try target.check(images.map(\.name), project: project)
                continue
            }
            for (number, image) in images.enumerated() {
                // Images with the same content-based tag are the same image.
                let tag = "\(number)" + TagTemplate.contentTagStub.dropFirst("\(number)".count)
                let plan = try target.plan(for: image, project: project, contentTag: tag, labels: [:])
                if number == 0 { warnings += plan?.warnings ?? [] }
                for place in Set(plan?.places ?? []).sorted() {
                    guard let other = taken.updateValue(image.name, forKey: place) else { continue }
                    throw UsageError(
                        other == image.name
                            ? "two outputs would be written to \(place): give each a destination of its own"
                            : "the images \(other) and \(image.name) would both be written to \(place): add %image% to "
                                + "dest, or to the tag in name")
                }
            }
        }
        return warnings
    }

    // MARK: Names

    /// The name of an image at the target: a reference, except in a layout, where a tag is enough.
    func name(of image: String, project: String, contentTag: String) throws -> String {
        let values = TagTemplate.Values(image: image, contentTag: contentTag)
        switch self {
        case .registry(let template): return try checked(template.text(values)).normal
        case .archive(_, let template?): return try checked(template.text(values)).normal
        case .archive(_, nil), .attributes:
            return try checked(Self.defaultName(image, project: project) + ":latest").normal
        case .layout(_, let template?): return template.text(values)
        case .layout(_, nil): return Self.defaultTag(image, project: project)
        }
    }

    func reference(_ name: String) throws -> ImageReference { try checked(name) }

    private static func defaultTag(_ image: String, project: String) -> String {
        Slug.tag(image.isEmpty ? project : image)
    }

    /// The image's own name where a repository may have it.
    private static func defaultName(_ image: String, project: String) -> String {
        let name = image.isEmpty ? project : image
        return (try? RepositoryName(name)) == nil ? Slug.tag(name).lowercased() : name
    }

    private func checked(_ text: String) throws -> ImageReference {
        let reference: ImageReference
        do {
            reference = try ImageReference(text)
        } catch {
            throw UsageError("invalid image name \"\(text)\": \(error)")
        }
        guard reference.digest == nil else {
            throw UsageError("invalid image name \"\(text)\": it must not contain a digest")
        }
        return reference
    }

    /// Before anything is built: the target's format can hold the platforms of every image.
    private func checkPlatforms(of images: [ProjectImage]) throws {
        guard case .archive = self, let image = images.first(where: { $0.platforms.count > 1 }) else { return }
        throw Self.noIndexInArchive(image.displayName, platforms: image.platforms.map(\.description))
    }

    static func noIndexInArchive(_ image: String, platforms: [String]) -> UsageError {
        UsageError(
            "the image \(image) is built for \(platforms.joined(separator: ", ")), and a docker-archive holds one "
                + "platform for each name: choose one with --platform, or use --output oci:DIR")
    }

    /// Before anything is built: every image gets a good name of its own.
    func check(_ images: [String], project: String) throws {
        var taken: [String: String] = [:]
        for image in images {
            let name = try name(of: image, project: project, contentTag: TagTemplate.contentTagStub)
            if let other = taken[name] {
                throw UsageError(
                    "the images \(other) and \(image) would both be named \(name): add %image% to the name")
            }
            taken[name] = image
        }
    }
}
