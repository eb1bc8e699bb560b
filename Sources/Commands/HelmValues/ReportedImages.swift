// Reads the images of a build report that weft or werf wrote, as JSON or as an env file (HelmValues.md#from-a-build-report).
import CommandSupport
import Digests
import FoundationEssentials
import Images
import Linux
package import Reports
import SystemPackage
import YAML

package enum ReportedImages {
    private struct Report: Decodable {
        let images: [String: Entry]?

        enum CodingKeys: String, CodingKey { case images = "Images" }
    }

    private struct Entry: Decodable {
        let name: String
        let reference: String
        let digest: String
        let isFinal: Bool?
        var imageID: String?
        var stages: Stages?

        enum CodingKeys: String, CodingKey {
            case name = "WerfImageName"
            case reference = "DockerImageName"
            case digest = "DockerImageDigest"
            case isFinal = "Final"
            case imageID = "DockerImageID"
            case stages = "Stages"
        }
    }

    /// The values do not depend on it, so no shape of it is an error.
    private struct Stages: Decodable {
        var items: [(name: String, reference: String)] = []

        private enum Key: String, CodingKey {
            case name = "Name"
            case reference = "DockerImageName"
        }

        init(from decoder: any Decoder) {
            var list = try? decoder.unkeyedContainer()
            while let stage = try? list?.nestedContainer(keyedBy: Key.self),
                let reference = try? stage.decode(String.self, forKey: .reference)
            {
                items.append(((try? stage.decode(String.self, forKey: .name)) ?? "", reference))
            }
        }
    }

    private static let bytesMax = 64 << 20

    /// All images, final or not, as werf takes them; ordered by name.
    package static func read(_ path: BuildReportPath) throws -> [ChartImage] { try read(path, parse) }

    /// The same with the images of `:local`, which no chart can use.
    package static func entries(at path: BuildReportPath) throws -> [BuildReportEntry] { try read(path, entries) }

    private static func read<Image>(
        _ path: BuildReportPath, _ parse: ([UInt8], BuildReportPath.Format) throws -> [Image]
    )
        throws -> [Image]
    {
        let bytes: [UInt8]
        do { bytes = try Kernel.readAll(Handle.open(path: path.path), limit: bytesMax) } catch let error as SystemError
        {
            let reason = error.reason == .fileTooLarge ? "it is larger than \(bytesMax) bytes" : "\(error.reason)"
            throw UsageError(
                "can't read the build report \(path.path): \(reason); write it with weft build --save-build-report")
        }
        do { return try parse(bytes, path.format) } catch {
            throw UsageError("the build report \(path.path): \(error)")
        }
    }

    static func parse(_ bytes: [UInt8], _ format: BuildReportPath.Format) throws(UsageError) -> [ChartImage] {
        try entries(bytes, format).map { entry throws(UsageError) in
            var image = try ChartImage(
                name: entry.name, isFinal: entry.isFinal, reference: entry.reference, digest: entry.digest)
            // Stages of `:local` have the project's bare name, which would be read as an official image of Docker Hub.
            if let stages = entry.stages.first.flatMap({ try? ImageReference($0.reference).repository }),
                stages.registry != RepositoryName.dockerHub || !stages.path.hasPrefix("library/")
            {
                image.stagesRepository = stages
            }
            return image
        }
    }

    private static func entries(_ bytes: [UInt8], _ format: BuildReportPath.Format) throws(UsageError)
        -> [BuildReportEntry]
    {
        guard var text = YAMLText.decode(bytes) else { throw UsageError("it is not UTF-8") }
        if text.unicodeScalars.first == "\u{FEFF}" { text.unicodeScalars.removeFirst() }
        let entries = try (format == .json ? json(text) : env(text)).sorted { $0.name < $1.name }
        guard !entries.isEmpty else { throw UsageError("it has no images") }
        for (first, second) in zip(entries, entries.dropFirst()) where first.name == second.name {
            throw UsageError("it has two images named \(PrintableText.quoted(first.name))")
        }
        return try entries.map { entry throws(UsageError) in
            let digest = BlobDigest(entry.digest)
            guard digest != nil || entry.digest.isEmpty else {
                throw UsageError("\(PrintableText.quoted(entry.digest)) is not a sha256 digest")
            }
            return BuildReportEntry(
                name: entry.name, isFinal: entry.isFinal ?? true, reference: entry.reference, digest: digest,
                imageID: entry.imageID.flatMap { BlobDigest($0) }, stages: entry.stages?.items ?? [])
        }
    }

    private static func json(_ text: String) throws(UsageError) -> [Entry] {
        func place(_ keys: [any CodingKey]) -> String {
            keys.isEmpty ? "the top level" : PrintableText.escaped(keys.map(\.stringValue).joined(separator: "."))
        }
        do {
            return Array((try JSONDecoder().decode(Report.self, from: Data(text.utf8)).images ?? [:]).values)
        } catch DecodingError.keyNotFound(let key, let context) {
            throw UsageError("\(place(context.codingPath + [key])) is missing")
        } catch DecodingError.typeMismatch(_, let context), DecodingError.valueNotFound(_, let context) {
            throw UsageError("\(place(context.codingPath)) has the wrong type")
        } catch {
            throw UsageError("it is not valid JSON; an env report must be named *.env")
        }
    }

    private static func env(_ text: String) throws(UsageError) -> [Entry] {
        let values = try EnvFile.variables(text)
        let suffix = "DOCKER_IMAGE_NAME"
        return try values.keys.filter { $0.hasSuffix("_" + suffix) }.sorted().map { key throws(UsageError) in
            let prefix = String(key.dropLast(suffix.count))
            func value(_ name: String) throws(UsageError) -> String {
                guard let value = values[prefix + name] else {
                    throw UsageError("\(PrintableText.escaped(prefix + name)) is missing")
                }
                return value
            }
            return Entry(
                name: try value("WERF_IMAGE_NAME"), reference: try value(suffix),
                digest: try value("DOCKER_IMAGE_DIGEST"),
                isFinal: values[prefix + "FINAL"].map { $0 == "1" || YAMLText.bool($0) == true },
                imageID: values[prefix + "DOCKER_IMAGE_ID"])
        }
    }
}
