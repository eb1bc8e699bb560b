// The caches that `--cache-from` and `--cache-to` name (RemoteCache.md).
package import CommandSupport
package import Digests
import Dockerfiles
package import Images

package struct RemoteCacheAddress: Sendable, Equatable {
    package struct Directory: Sendable, Equatable {
        /// As written. In a served build it is the client's.
        package let path: String
        package let tag: String
        /// Of the cache's index, which a server's client has looked up.
        package var digest: BlobDigest?
        /// `reset=true`: the export drops all other entries.
        package let isReset: Bool
    }

    package enum Place: Sendable, Equatable {
        case registry(RepositoryName, tag: String)
        case directory(Directory)
    }

    package var place: Place
    /// `mode=max`.
    package let hasAllSteps: Bool
    package let hasMounts: Bool
    package let buildClass: String?
    /// `registry.insecure=true`.
    fileprivate let isInsecure: Bool

    package var directory: Directory? { if case .directory(let directory) = place { directory } else { nil } }

    /// Its errors quote no attribute but `type` and `mode`: others may be tokens.
    fileprivate init(_ attributes: [String: String], isExport: Bool) throws(UsageError) {
        func boolean(_ key: String) throws(UsageError) -> Bool? {
            guard let text = attributes[key] else { return nil }
            guard let value = BooleanText.value(text) else { throw UsageError("\(key) is neither true nor false") }
            return value
        }
        isInsecure = try boolean("registry.insecure") ?? false
        switch attributes["type", default: ""] {
        case "registry":
            guard let reference = try? ImageReference(attributes["ref", default: ""]) else {
                throw UsageError("its ref is not the name of an image")
            }
            place = .registry(reference.repository, tag: reference.tag ?? "latest")
        case "local":
            let key = isExport ? "dest" : "src"
            guard let path = attributes[key], !path.isEmpty else {
                throw UsageError("type=local needs \(key)=DIRECTORY")
            }
            let isReset = try boolean("reset") ?? false
            place = .directory(
                Directory(
                    path: path, tag: attributes["tag"] ?? "latest",
                    digest: attributes["digest"].flatMap { BlobDigest($0) },
                    isReset: isExport && isReset))
        case let other: throw UsageError("weft has no cache of type \(PrintableText.quoted(other))")
        }
        let mode = attributes["mode"]?.lowercased() ?? "min"
        guard !isExport || ["min", "max", ""].contains(mode) else {
            throw UsageError("the mode \(PrintableText.quoted(mode)) is neither min nor max")
        }
        hasAllSteps = mode == "max"
        // Tools leave logins in their caches, and a pipeline that was written for BuildKit expects no export of those.
        hasMounts = try boolean("mounts") ?? !isExport
        buildClass = isExport ? nil : attributes["class"]
    }
}

package struct RemoteCacheOptions: Sendable, Equatable {
    /// Of each flag.
    private static let countMax = 64
    /// Types that BuildKit has and weft lacks. A build without such a cache gives the same image, so they only warn.
    private static let ignoredTypes: Set = ["azblob", "gha", "inline", "s3"]

    package private(set) var imports: [RemoteCacheAddress] = []
    package private(set) var exports: [RemoteCacheAddress] = []
    package private(set) var warnings: [String] = []
    /// Those of the caches with `registry.insecure=true`.
    package private(set) var insecureRegistries: [String] = []

    package init() {}

    package init(from imports: [String] = [], to exports: [String] = []) throws(UsageError) {
        for attributes in imports.flatMap(Self.entries) { try add(attributes, isExport: false) }
        for attributes in exports.flatMap(Self.entries) { try add(attributes, isExport: true) }
    }

    /// What a BuildKit client has parsed, each with its `type`.
    package init(clientImports: [[String: String]], exports all: [[String: String]]) throws(UsageError) {
        for attributes in clientImports { try add(attributes, isExport: false) }
        for attributes in all { try add(attributes, isExport: true) }
        guard let first = exports.firstIndex(where: { $0.directory != nil }), var directory = exports[first].directory
        else { return }
        // The client tells the index of a directory only where it imports that.
        directory.digest =
            imports.compactMap(\.directory).first { $0.path == directory.path && $0.tag == directory.tag }?.digest
        exports[first].place = .directory(directory)
        let others = exports[(first + 1)...].filter { $0.directory == nil }
        if others.count < exports.count - first - 1 {
            ignore(isExport: true, "buildx can record only one export of type=local")
        }
        exports = exports[...first] + others
    }

    /// As in buildx, a value without attributes is a list of references.
    private static func entries(_ text: String) -> [[String: String]] {
        guard text.contains("=") else {
            return text.split(separator: ",").map { ["type": "registry", "ref": String($0)] }
        }
        let fields = (DockerValues.fields(text) ?? []).map { ($0.key.filter { !$0.isWhitespace }, $0.value ?? "") }
        return [Dictionary(fields) { $1 }]
    }

    private mutating func add(_ attributes: [String: String], isExport: Bool) throws(UsageError) {
        let list: WritableKeyPath<RemoteCacheOptions, [RemoteCacheAddress]> = isExport ? \.exports : \.imports
        if let type = attributes["type"], Self.ignoredTypes.contains(type) {
            return ignore(isExport: isExport, "weft has no cache of type \(PrintableText.quoted(type))")
        }
        let address: RemoteCacheAddress
        do { address = try RemoteCacheAddress(attributes, isExport: isExport) } catch {
            throw UsageError(Self.message(isExport: isExport, "is invalid: \(error)"))
        }
        guard self[keyPath: list].count < Self.countMax else {
            return ignore(isExport: isExport, "a build may have \(Self.countMax)")
        }
        if !self[keyPath: list].contains(address) { self[keyPath: list].append(address) }
        if case .registry(let repository, _) = address.place, address.isInsecure {
            insecureRegistries.append(repository.registry)
        }
    }

    private mutating func ignore(isExport: Bool, _ reason: String) {
        let text = Self.message(isExport: isExport, "is ignored: \(reason)")
        if warnings.count < Self.countMax, !warnings.contains(text) { warnings.append(text) }
    }

    private static func message(isExport: Bool, _ finding: String) -> String {
        "\(isExport ? "--cache-to" : "--cache-from") \(finding). Write type=registry,ref=REPO:TAG"
            + (isExport ? ",mode=max or type=local,dest=DIRECTORY" : " or type=local,src=DIRECTORY")
    }
}
