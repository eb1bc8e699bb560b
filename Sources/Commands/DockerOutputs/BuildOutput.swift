// One output of a build, with the types and defaults of buildx's exporters.
import CommandSupport
import SystemPackage

enum BuildOutput: Equatable, Sendable {
    case image(ImageTarget, ImageOptions)
    /// `splitsPlatforms` is nil where the number of platforms decides.
    case files(FilesTarget, splitsPlatforms: Bool?)
    case cacheOnly

    enum ImageTarget: Equatable, Sendable {
        /// `type=image` without `push`: only the digests are computed.
        case nowhere
        case registry
        case daemon
        case dockerArchive(StreamDestination)
        case ociArchive(StreamDestination)
        case ociDirectory(FilePath)
    }

    enum FilesTarget: Equatable, Sendable {
        case directory(FilePath)
        case archive(StreamDestination)
    }

    /// Reads the value of `--output`, and looks at no file.
    init(_ text: String, warnings: inout [String]) throws(UsageError) {
        var fields = try OutputFields(text)
        let type = fields.take("type") ?? ""
        switch type {
        case "registry", "image":
            let pushes = try fields.takeBool("push") ?? (type == "registry")
            self = .image(pushes ? .registry : .nowhere, try ImageOptions(taking: &fields, warnings: &warnings))
        case "oci":
            let target: ImageTarget =
                try fields.takeBool("tar") == false
                ? .ociDirectory(Self.directory(&fields)) : .ociArchive(Self.stream(&fields) ?? .standardOutput)
            var options = try ImageOptions(taking: &fields, warnings: &warnings)
            options.usesOCITypes = options.usesOCITypes ?? true
            self = .image(target, options)
        case "docker":
            guard try fields.takeBool("tar") != false else {
                throw fields.error("tar=false is not supported with type=docker: use type=oci,tar=false")
            }
            let target = Self.stream(&fields).map(ImageTarget.dockerArchive) ?? .daemon
            self = .image(target, try ImageOptions(taking: &fields, warnings: &warnings))
        case "local", "tar":
            let target: FilesTarget =
                type == "local"
                ? .directory(try Self.directory(&fields)) : .archive(Self.stream(&fields) ?? .standardOutput)
            self = .files(target, splitsPlatforms: try fields.takeBool("platform-split"))
        case "cacheonly": self = .cacheOnly
        default:
            throw fields.error(
                (type.isEmpty ? "it has no type" : "type=\(type) is unknown")
                    + ": use type=registry, image, oci, docker, tar, local or cacheonly")
        }
        try fields.refuseRest(ofType: type)
    }

    private static func stream(_ fields: inout OutputFields) -> StreamDestination? {
        guard let text = fields.take("dest"), !text.isEmpty else { return nil }
        return text == "-" ? .standardOutput : StreamDestination(path: text)
    }

    private static func directory(_ fields: inout OutputFields) throws(UsageError) -> FilePath {
        guard let text = fields.take("dest"), !text.isEmpty, text != "-" else {
            throw fields.error("it writes a directory, which can't go to standard output: add dest=DIRECTORY")
        }
        return FilePath(text)
    }

    var image: (target: ImageTarget, options: ImageOptions)? {
        guard case .image(let target, let options) = self else { return nil }
        return (target, options)
    }

    var stream: StreamDestination? {
        switch self {
        case .image(.dockerArchive(let stream), _), .image(.ociArchive(let stream), _), .files(.archive(let stream), _):
            stream
        default: nil
        }
    }

    var directory: FilePath? {
        switch self {
        case .image(.ociDirectory(let path), _), .files(.directory(let path), _): path
        default: nil
        }
    }
}
