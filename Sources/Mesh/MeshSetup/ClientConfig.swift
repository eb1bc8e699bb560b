// The files with which builds use a mesh: certificate, key, CA certificate and `mesh.yaml`.
import CommandSupport
import Glibc
import MeshAdmin
import PKI
import SystemPackage

// Safety: the path is lent to access(2) for the length of the call.

struct ClientConfig {
    static let fileName = "mesh.yaml"

    let issued: IssuedCertificate
    let key: NodeKey
    let authority: AuthorityCertificate

    /// Before a token is used.
    static func prepare(_ directory: FilePath) throws {
        try CertificateFiles.makeFolder(directory)
        guard unsafe access(directory.string + "/.", W_OK | X_OK) == 0 else {
            throw UsageError("cannot write to \(directory): \(Errno(rawValue: errno)). Pass another with --dir")
        }
    }

    func write(to directory: FilePath, join: [String]) throws {
        try writeCertificates(to: directory)
        try Self.writeText(of: issued.peer.subject, to: directory, join: join)
    }

    func writeCertificates(to directory: FilePath) throws {
        try CertificateFiles.write(
            authority.pem, to: directory.appending(AuthorityCertificate.fileName), isSecret: false, replaces: true)
        let files = PeerFiles(folder: directory, name: issued.peer.name)
        if CertificateFiles.exists(files.key) { return try files.renew(issued, key: key) }
        try files.write(issued, key: key, replaces: true)
    }

    static func writeText(of subject: CertificateSubject, to directory: FilePath, join: [String]) throws {
        let text = MeshPlan.clientConfig(of: subject, join: join, heading: MeshPlan.clientHeading)
        try CertificateFiles.write(text, to: directory.appending(fileName), isSecret: false, replaces: true)
    }
}
