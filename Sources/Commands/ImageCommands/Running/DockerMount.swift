// A mount of `docker run`, in the spellings of `--volume`, `--mount` and `--tmpfs`.
import CommandSupport
import Dockerfiles
import GoCompat

package struct DockerMount: Sendable, Equatable {
    package enum Source: Sendable, Equatable {
        /// With `creates`, a missing path becomes a directory.
        case host(String, creates: Bool)
        case tmpfs(size: Int64?)
    }

    package let source: Source
    package let target: String
    package let isReadOnly: Bool

    package init(source: Source, target: String, isReadOnly: Bool = false) {
        self.source = source
        self.target = target
        self.isReadOnly = isReadOnly
    }

    private static let noVolumes = "docker's volumes are not supported: mount a path of the host, as in -v ./data:/data"

    /// `SOURCE:TARGET[:MODE,…]`
    static func volume(_ option: DockerOption) throws -> DockerMount {
        let parts = try option.value().split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        guard parts.count <= 3, !parts.contains("") else { throw option.invalid("expected SOURCE:TARGET[:ro]") }
        guard parts.count > 1, parts[0].hasPrefix("/") || parts[0].hasPrefix(".") else {
            throw option.invalid(noVolumes)
        }
        let modes = parts.dropFirst(2).flatMap { $0.split(separator: ",") }
        // The container has no SELinux label of its own, and consistency is a setting of Docker Desktop.
        let known: Set<Substring> = ["ro", "rw", "z", "Z", "cached", "delegated", "consistent", "private", "rprivate"]
        if let mode = modes.first(where: { !known.contains($0) }) { throw unsupported(String(mode), in: option) }
        return DockerMount(
            source: .host(parts[0], creates: true), target: try checked(parts[1], option),
            isReadOnly: modes.contains("ro"))
    }

    /// `type=bind,source=SOURCE,target=TARGET[,readonly]`, or `type=tmpfs,…`
    static func mount(_ option: DockerOption) throws -> DockerMount {
        let fields = try option.value("KEY=VALUE,…", DockerValues.fields)
        let type = fields.last { $0.key == "type" }?.value?.lowercased() ?? "volume"
        guard type == "bind" || type == "tmpfs" else {
            throw option.invalid(type == "volume" ? noVolumes : "expected type=bind or type=tmpfs")
        }
        var path = ""
        var target = ""
        var isReadOnly = false
        var size: Int64?
        for (key, value) in fields {
            switch (type, key) {
            case (_, "type"), (_, "consistency"): break
            case (_, "target"), (_, "dst"), (_, "destination"): target = value ?? ""
            case (_, "readonly"), (_, "ro"):
                isReadOnly = try option.value("\(key)=true or \(key)=false") { _ in BooleanText.value(value ?? "true") }
            case ("bind", "source"), ("bind", "src"): path = value ?? ""
            case ("bind", "bind-propagation") where value == "private" || value == "rprivate": break
            case ("tmpfs", "tmpfs-size"): size = try bytes(value, option)
            default: throw unsupported(key, in: option)
            }
        }
        guard type == "tmpfs" || !path.isEmpty else { throw option.invalid("expected source=PATH") }
        return DockerMount(
            source: type == "bind" ? .host(path, creates: false) : .tmpfs(size: size),
            target: try checked(target, option), isReadOnly: isReadOnly)
    }

    /// `TARGET[:OPTION,…]`
    static func tmpfs(_ option: DockerOption) throws -> DockerMount {
        let (target, list) = goCut(try option.value(), at: ":")
        var size: Int64?
        var isReadOnly = false
        for field in (list ?? "").split(separator: ",") {
            switch goCut(field, at: "=") {
            case ("size", let value): size = try bytes(value, option)
            case ("ro", nil), ("rw", nil): isReadOnly = field == "ro"
            case ("exec", nil), ("nosuid", nil), ("nodev", nil): break
            default: throw unsupported(String(field), in: option)
            }
        }
        return DockerMount(source: .tmpfs(size: size), target: try checked(target, option), isReadOnly: isReadOnly)
    }

    private static func bytes(_ text: String?, _ option: DockerOption) throws -> Int64 {
        try option.value("a size such as 64m") { _ in text.flatMap(DockerValues.bytes) }
    }

    private static func checked(_ target: String, _ option: DockerOption) throws -> String {
        let clean = GoPath.clean(target)
        guard clean.hasPrefix("/"), clean != "/" else {
            throw option.invalid("the target must be an absolute path below /")
        }
        return clean
    }

    private static func unsupported(_ field: String, in option: DockerOption) -> UsageError {
        option.invalid("\(field.debugDescription) is not supported: remove it")
    }
}
