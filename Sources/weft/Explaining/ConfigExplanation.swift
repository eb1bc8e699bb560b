// The checked project as words and JSON; values of secrets are never among them.
import ImageSpecFrontend
import Images
import ProjectLoading
import Projects
import Reports
import Stages

struct ConfigExplanation: Encodable {
    struct Image: Encodable {
        let image: String
        let place: String
        let final: Bool
        let staged: Bool
        let dockerfile: String
        let context: String
        let contextAddFiles: [String]
        let target: String?
        let args: [String: String]
        let addHost: [String]
        let network: String?
        let platforms: [String]
        let cacheVersion: String
        let secrets: [String]
        let dependencies: [Dependency]
        /// The keys that have a value after the merge with the project's spec, as the digest has them.
        let imageSpec: [String: [String]]?
    }

    struct Dependency: Encodable {
        let image: String
        /// `ImageName → BASE_IMAGE`
        let imports: [String]

        var field: (name: String, value: String) {
            ("depends on", image + (imports.isEmpty ? "" : ": " + imports.joined(separator: ", ")))
        }
    }

    enum Entry: Encodable {
        case dockerfile(Image)
        case stapel(Stapel)

        func encode(to encoder: any Encoder) throws {
            switch self {
            case .dockerfile(let image): try image.encode(to: encoder)
            case .stapel(let image): try image.encode(to: encoder)
            }
        }
    }

    let project: String
    let configVersion: Int
    let configPath: String
    let images: [Entry]

    init(_ project: Project) {
        let mask = SecretMask(project.images)
        self.project = project.name
        configVersion = project.configVersion
        configPath = project.configPath
        images = project.images.map { image in
            switch image {
            case .dockerfile(let image): .dockerfile(Self.image(image, mask))
            case .stapel(let image): .stapel(Stapel(image, mask))
            }
        }
    }

    private static func image(_ image: DockerfileImage, _ mask: SecretMask) -> Image {
        Image(
            image: image.name, place: image.location.description, final: image.final, staged: image.staged,
            dockerfile: image.dockerfile, context: image.context, contextAddFiles: image.contextAddFiles,
            target: image.target,
            args: Dictionary(
                image.args.map { ($0.name, mask.masked($0.value)) }, uniquingKeysWith: { _, last in last }),
            addHost: image.addHost, network: image.network, platforms: image.platforms.map(\.description),
            cacheVersion: mask.masked(image.cacheVersion),
            // A secret describes itself without its value.
            secrets: image.secrets.map(\.description),
            dependencies: image.dependencies.map { dependency in
                Dependency(
                    image: dependency.image,
                    imports: dependency.imports.map { "\($0.type.rawValue) → \($0.targetBuildArg)" })
            }, imageSpec: image.imageSpec.map { values(of: $0, mask) })
    }

    static func values(of spec: ImageSpec, _ mask: SecretMask) -> [String: [String]] {
        var values: [String: [String]] = [:]
        for input in spec.digestInputs {
            let words = input.words.compactMap { if case .text(let text) = $0 { mask.masked(text) } else { nil } }
            let isFlag = input.label.hasPrefix("clear") || input.label.hasPrefix("keep")
            if ![[], [isFlag ? "false" : ""], ["<nil>"]].contains(words) { values[input.label] = words }
        }
        return values
    }

    /// What is as by default is left out.
    var lines: [String] {
        ["project \(project)  (\(configPath), configVersion \(configVersion))"] + images.flatMap(Self.lines)
    }

    private static func lines(_ entry: Entry) -> [String] {
        let (image, place, fields) =
            switch entry {
            case .dockerfile(let image): (image.image, image.place, Self.fields(of: image))
            case .stapel(let image): (image.image, image.place, image.fields)
            }
        return ["", "\(image.isEmpty ? "~" : image)  (\(place))"]
            + fields.filter { !$0.value.isEmpty }.map { name, value in
                "  " + name + String(repeating: " ", count: max(1, 14 - name.count)) + value
            }
    }

    private static func fields(of image: Image) -> [(name: String, value: String)] {
        let kind = [image.staged ? "staged" : "", image.final ? "" : "not final"].filter { !$0.isEmpty }
        var all = [
            ("dockerfile", image.dockerfile), ("context", image.context),
            ("added files", image.contextAddFiles.joined(separator: ", ")), ("target", image.target ?? ""),
            ("kind", kind.joined(separator: ", ")),
        ]
        all += image.args.sorted { $0.key < $1.key }.map { ("arg", "\($0)=\($1)") }
        all += [
            ("hosts", image.addHost.joined(separator: ", ")), ("network", image.network ?? ""),
            ("platforms", image.platforms.joined(separator: ", ")), ("cache version", image.cacheVersion),
        ]
        all += image.secrets.map { ("secret", $0) }
        return all + fields("imageSpec", image.imageSpec) + image.dependencies.map(\.field)
    }

    static func fields(_ name: String, _ values: [String: [String]]?) -> [(name: String, value: String)] {
        (values ?? [:]).sorted { $0.key < $1.key }.map { (name, "\($0): \($1.joined(separator: " "))") }
    }
}
