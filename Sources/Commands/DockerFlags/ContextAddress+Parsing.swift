// The operand of `docker build` and the values of `--build-context`, told apart as buildx and BuildKit do.
import CommandSupport
import DockerfileStages
import GoCompat
import Images
import Publishing

extension ContextAddress {
    /// A directory goes first: `github.com/a/b` and `a@b:c` are valid names of one.
    /// - Parameter role: what the text is, for errors.
    init(_ text: String, role: String, on host: CallerHost) throws {
        if text == "-" {
            self = .standardInput
        } else if !text.isEmpty, host.isDirectory(host.absolute(text)) {
            self = .directory(host.absolute(text))
        } else if RemoteText.isRepository(text) {
            self = .git(text)
        } else if RemoteText.isFile(text) {
            self = .url(text)
        } else if text.hasPrefix("github.com/") {
            // BuildKit's deprecated short form, completed so that it needs no rule of its own further on.
            let path = text.prefix { $0 != "#" && $0 != "?" }
            self = .git("https://" + path + (path.hasSuffix(".git") ? "" : ".git") + text[path.endIndex...])
        } else {
            throw UsageError(
                "\(role) \"\(text)\" is not a directory: name one, or the URL of a git repository or an archive")
        }
    }
}

extension NamedContextAddress {
    /// buildx's form of a name: familiar, and without a final `:latest`.
    private static func key(of reference: ImageReference) -> String {
        let tagged = DockerArchive.familiar(reference)
        let keepsTag = reference.tag != nil && (reference.tag != "latest" || reference.digest != nil)
        return (keepsTag ? tagged : String(tagged.dropLast(":latest".count)))
            + (reference.digest.map { "@\($0)" } ?? "")
    }

    /// Of several values for one name, the last counts.
    package static func all(_ texts: [String], on host: CallerHost) throws -> [String: NamedContextAddress] {
        var contexts: [String: NamedContextAddress] = [:]
        for text in texts {
            guard case (let name, let value?) = goCut(text, at: "=") else {
                throw UsageError("--build-context needs a name: write NAME=PATH, NAME=URL or NAME=docker-image://IMAGE")
            }
            let role = "--build-context \(name):"
            contexts[key(of: try reference(name, role: role))] = try Self(value, role: role, on: host)
        }
        return contexts
    }

    private init(_ text: String, role: String, on host: CallerHost) throws {
        let scheme = "docker-image://"
        if text.hasPrefix(scheme) {
            let image = String(text.dropFirst(scheme.count))
            if image != "scratch" { _ = try Self.reference(image, role: role) }
            self = .image(image)
        } else if text.hasPrefix(LayoutAddress.scheme) {
            var layout = try LayoutAddress(text, role: role)
            guard host.isDirectory(host.absolute(layout.place)) else {
                throw UsageError("\(role) \"\(layout.place)\" is not a directory: name an unpacked OCI layout")
            }
            layout.place = host.absolute(layout.place)
            self = .layout(layout)
        } else if text.hasPrefix("target:") {
            throw UsageError(
                "\(role) target: names a target of bake. Build and push it first, and use docker-image://IMAGE")
        } else if text == "-" {
            throw UsageError("\(role) only the main context can come from standard input. Name a directory or a URL")
        } else {
            self = .files(try ContextAddress(text, role: role, on: host))
        }
    }

    private static func reference(_ text: String, role: String) throws -> ImageReference {
        do { return try ImageReference(text) } catch { throw UsageError("\(role) \(error)") }
    }
}
