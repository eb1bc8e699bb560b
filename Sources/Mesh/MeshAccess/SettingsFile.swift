// Config files of nodes and clients on this host: found, read, and checked against the files that they name.
import FoundationEssentials
import PKI
import Sandbox
package import Settings
import SystemPackage
import YAML

package enum SettingsFile {
    /// `weft node --config FILE`
    package static func node(_ path: String) throws -> NodeSettings {
        try NodeSettings.read(try text(path), from: source(path))
    }

    /// A config that is about to be written to `path`, as are the files that it names.
    package static func node(planned text: String, at path: String) throws -> NodeSettings {
        try NodeSettings.read(text, from: source(path) { _ in true })
    }

    /// - Parameters:
    ///   - path: where the text was read; it need not exist here.
    ///   - checksFiles: whether the files that it names have to exist on this host.
    package static func policy(_ text: String, at path: String, checksFiles: Bool = false) throws(SettingsError)
        -> Policy
    {
        try Policy.read(text, from: checksFiles ? source(path) : source(path) { _ in true })
    }

    /// Beside a node's config: the mesh of all who build on its host and have none of their own.
    package static let clientOfHost = "/etc/weft/mesh.yaml"

    /// Of `weft node --from-env`, for commands in its container.
    package static func nodeDirectory(in environment: [String: String] = ProcessInfo.processInfo.environment) -> String?
    {
        environment["WEFT_NODE_DIR"].flatMap { $0.isEmpty ? nil : $0 }
    }

    /// Of `--mesh FILE`, `$WEFT_MESH`, `$WEFT_MESH_IDENTITY`, `~/.weft/mesh.yaml` or this host's; nil when nothing says
    /// that there is a mesh.
    /// - Parameter unfit: hears why this host's is not used.
    package static func client(
        option: String?, environment: [String: String] = ProcessInfo.processInfo.environment,
        ofHost: String = clientOfHost, unfit: (String) -> Void = { _ in }
    ) throws -> ClientSettings? {
        let ofHost = nodeDirectory(in: environment).map { $0 + "/mesh.yaml" } ?? ofHost
        guard var settings = try findClient(option, environment, ofHost, unfit) else { return nil }
        try ClientOverrides.apply(environment, to: &settings)
        return settings
    }

    /// Whether `client` needs the identity of an OIDC login. A named config with a certificate of its own does not.
    package static func needsLogin(option: String?, environment: [String: String]) -> Bool {
        guard MeshIdentity.needsLogin(environment) else { return false }
        switch ClientSettingsPlace(option: option, environment: environment) {
        case .refused: return false
        case .named(let path): return (try? readClient(path)) == nil
        case .usual, .nowhere: return true
        }
    }

    private static func findClient(
        _ option: String?, _ environment: [String: String], _ ofHost: String, _ unfit: (String) -> Void
    ) throws -> ClientSettings? {
        let place = ClientSettingsPlace(option: option, environment: environment)
        if place != .refused, let identity = try MeshIdentity.load(from: environment) {
            guard case .named(let path) = place else {
                return try ClientSettings.read("{}", from: source(ClientSettings.Identity.variable), identity: identity)
            }
            return try ClientSettings.read(try text(path), from: source(path), identity: identity)
        }
        switch place {
        case .named(let path): return try readClient(path)
        case .usual(let path) where CertificateFiles.exists(FilePath(path)): return try readClient(path)
        case .usual, .nowhere: return readClient(ofHost: ofHost, unfit)
        case .refused: return nil
        }
    }

    /// Who builds has not named it, and it may be left of a node that is gone: then there is no mesh, and no error.
    private static func readClient(ofHost path: String, _ unfit: (String) -> Void) -> ClientSettings? {
        // Who may not look into the host's folder has no mesh there.
        guard CertificateFiles.exists(FilePath(path)) else { return nil }
        do {
            let settings = try readClient(path)
            _ = try MeshFiles(settings.tls).read(for: settings)
            return settings
        } catch {
            unfit("ignoring the mesh config \(path): \(error)")
            return nil
        }
    }

    private static func readClient(_ path: String) throws -> ClientSettings {
        try ClientSettings.read(try text(path), from: source(path))
    }

    /// A comment in another encoding is no error.
    package static func text(_ path: String) throws -> String {
        let bytes = try CertificateFiles.readBytes(FilePath(path))
        return YAMLText.decode(bytes) ?? String(decoding: bytes, as: UTF8.self)
    }

    static func source(
        _ path: String,
        exists: @escaping @Sendable (String) -> Bool = { FileManager.default.isReadableFile(atPath: $0) }
    ) -> SettingsSource {
        let host = ProcessInfo.processInfo
        let limits = CgroupLimits.own
        return SettingsSource(
            file: path, folder: FilePath(path).removingLastComponent().string,
            cores: min(host.activeProcessorCount, limits.cores ?? .max),
            memory: min(Int(clamping: host.physicalMemory), limits.memory ?? .max), exists: exists)
    }
}
