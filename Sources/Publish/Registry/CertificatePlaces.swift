// Where certificates of authorities lie beside the system's: named by the environment, and Docker's for one registry.
import Logging
import SystemPackage
import TLS

/// As Go's programs have it: SSL_CERT_FILE stands for the system's file, and SSL_CERT_DIR names more folders.
package struct CertificatePlaces: Sendable {
    let file: FilePath?
    let folders: [FilePath]
    /// Has a folder for each registry, `HOST` or `HOST:PORT`.
    var dockerFolder = FilePath("/etc/docker/certs.d")

    /// Largest file read, in bytes, and most names of one folder.
    static let bytesMax = 16 << 20
    static let namesMax = 10_000

    package init(_ environment: [String: String] = [:]) {
        file = environment["SSL_CERT_FILE"].flatMap { $0.isEmpty ? nil : FilePath($0) }
        folders = (environment["SSL_CERT_DIR"] ?? "").split(separator: ":").map { FilePath(String($0)) }
    }

    /// None when there is no file, or it can't be read.
    func ofFile(_ logger: Logger) -> [ParsedCertificate] { file.map { Self.read($0, logger) } ?? [] }

    /// What isn't a certificate is left out, and each file is parsed once: in the system's folders they have two names.
    func ofFolders() -> [ParsedCertificate] {
        var seen: Set<[UInt8]> = []
        var found: [ParsedCertificate] = []
        for folder in folders {
            for name in FileSystemCall.names(in: folder, countMax: Self.namesMax) {
                guard let pem = try? BoundedFile.read(folder.appending(name), bytesMax: Self.bytesMax),
                    let certificates = seen.contains(pem) ? nil : try? ParsedCertificate.all(inPEM: pem)
                else { continue }
                seen.insert(pem)
                found += certificates
            }
        }
        return found
    }

    /// Docker's for the registry at `address`.
    func ofDocker(_ address: WebAddress, _ logger: Logger) -> [ParsedCertificate] {
        var found: [ParsedCertificate] = []
        for place in Set([address.hostAndPort, "\(address.host):\(address.port)"]) {
            let folder = dockerFolder.appending(place)
            for name in FileSystemCall.names(in: folder, countMax: Self.namesMax) where name.hasSuffix(".crt") {
                found += Self.read(folder.appending(name), logger)
            }
        }
        return found
    }

    private static func read(_ path: FilePath, _ logger: Logger) -> [ParsedCertificate] {
        do {
            return try ParsedCertificate.all(inPEM: BoundedFile.read(path, bytesMax: bytesMax))
        } catch {
            logger.error("can't read certificates", metadata: ["file": "\(path)", "reason": "\(error)"])
            return []
        }
    }
}
