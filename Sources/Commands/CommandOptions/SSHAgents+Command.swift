// The SSH agents of a command, with ids that its later jobs on a mesh have too (SSH.md#caching).
import CommandSupport
import MeshAccess
import PKI
import SSH
package import SystemPackage

extension SSHAgents {
    /// - Parameter keys: the values of `--ssh-key`.
    package convenience init(
        ofCommand keys: [String], in directory: FilePath, store: RepoOptions?, variables: [String: String]
    ) {
        let host = SSHHost(environment: variables, prompt: SSHHost.terminalPrompt) { Failure.note("Warning: \($0)") }
        let file = store.map { FilePath($0.backendStoragePath).appending("ssh-id") }
        self.init(keys: keys, host: host, projectDirectory: directory, secretFile: file) { [mesh = store?.mesh] in
            file.flatMap { Self.secret(ofMesh: mesh, beside: $0) }
        }
    }

    /// A scope needs no secret, since nodes keep its steps apart. A store that has a secret keeps it, and with it its cache hits.
    /// All users of a node's host have that node's key.
    private static func secret(ofMesh option: String?, beside file: FilePath) -> [UInt8]? {
        guard let identity = ClientIdentity(mesh: option)?.files else { return nil }
        if let scope = identity.peer.subject.scope { return Array(scope.id.utf8) }
        guard identity.peer.role == .client, !CertificateFiles.exists(file) else { return nil }
        // Ed25519 signatures are deterministic, and nothing else that the key signs has this text.
        return try? identity.key.sign(Array("weft-ssh-id".utf8))
    }
}
