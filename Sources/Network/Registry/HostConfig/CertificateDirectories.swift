// The CAs and the client certificate that the `certs.d` directories of Docker and podman hold for one server.
import HTTPClient
import Images
import SystemPackage
import TLS

struct CertificateDirectories: Sendable {
    /// The files of one server as they were read. Equal files give equal TLS settings.
    struct Files: Equatable, Sendable {
        /// In the order of precedence.
        fileprivate var paths: [String] = []
        /// By path; a file that can't be read has no entry.
        fileprivate var contents: [String: [UInt8]] = [:]
    }

    /// What the files hold.
    struct Contents: Sendable {
        var authorities: [ParsedCertificate] = []
        var identity: ClientTLS.Identity?
        var identityPath: String?
        /// A sentence for each file that can't be used. A server that needs none of them still works.
        var problems: [String] = []

        init(_ files: Files) {
            for path in files.paths {
                do { try add(path, of: files) } catch { problems.append("\(path) is not used: \(error).") }
            }
        }

        private mutating func add(_ path: String, of files: Files) throws {
            if path.hasSuffix(".key") {
                let certificate = path.dropLast(".key".count) + ".cert"
                if !files.paths.contains(String(certificate)) { throw Problem("\(certificate) is missing") }
                return
            }
            guard let bytes = files.contents[path] else { throw Problem("it can't be read") }
            let certificates = ParsedCertificate.valid(inBundle: bytes)
            guard !certificates.isEmpty else { throw Problem("it has no valid PEM certificate") }
            guard path.hasSuffix(".cert") else { return authorities += certificates }
            guard identity == nil else { return }
            let keyPath = String(path.dropLast(".cert".count) + ".key")
            guard let key = files.contents[keyPath] else { throw Problem("\(keyPath) is missing or can't be read") }
            let found = ClientTLS.Identity(chain: certificates, key: try ParsedKey(pem: key))
            guard found.isKeyOfCertificate else { throw Problem("\(keyPath) is not its key") }
            identity = found
            identityPath = path
        }
    }

    private struct Problem: Error, CustomStringConvertible {
        let description: String

        init(_ description: String) { self.description = description }
    }

    private static let dockerRoot = "/etc/docker/certs.d"

    private let roots: [String]

    /// - Parameter roots: directories with a directory for each server, in the order of precedence.
    init(roots: [String]) { self.roots = roots }

    /// The user's directories come before the system's.
    init(environment: [String: String]) {
        let own = ["/docker/certs.d", "/containers/certs.d"].map { environment.configHome + $0 }
        roots = own + [Self.dockerRoot, "/etc/containers/certs.d"]
    }

    /// The directory that messages name for a server's files.
    static func usualFolder(of address: WebAddress) -> String { dockerRoot + "/" + names(of: address)[0] }

    /// The spellings of a server.
    static func names(of address: WebAddress) -> [String] {
        let hub = address.hostAndPort == Endpoint.dockerHubHost ? [RepositoryName.dockerHub] : []
        let withPort = address.port == address.scheme.usualPort ? ["\(address.host):\(address.port)"] : []
        return hub + [address.hostAndPort] + withPort
    }

    func files(of address: WebAddress) -> Files {
        var files = Files()
        for folder in roots.flatMap({ root in Self.names(of: address).map { root + "/" + $0 } }) {
            let names = FileSystemCall.names(in: FilePath(folder), countMax: CertificatePlaces.namesMax)
            for name in names.sorted() where [".crt", ".cert", ".key"].contains(where: name.hasSuffix) {
                let path = folder + "/" + name
                files.paths.append(path)
                files.contents[path] = try? BoundedFile.read(
                    FilePath(path), bytesMax: CertificatePlaces.bytesMax, options: .nonBlocking)
            }
        }
        return files
    }
}
