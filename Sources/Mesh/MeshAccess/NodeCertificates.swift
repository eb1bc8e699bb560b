// Checks a node's certificates without starting the node.
import CommandSupport
import PKI
package import Settings
import SystemPackage

package enum NodeCertificates {
    /// Throws unless they belong to this node, match each other and its address, and are valid now.
    package static func check(_ settings: NodeSettings) async throws {
        guard let tls = settings.tls else { return }
        let files = MeshFiles(tls)
        let read = try files.read(ofNode: settings.name)
        _ = try files.signer(read)
        let authority = try AuthorityCertificate(file: FilePath(tls.authority))
        if let problem = try await authority.problem(read.leaf, now: Clock.seconds) {
            throw UsageError("\(tls.certificate) is not valid: \(problem)")
        }
        if let host = try? HostAddress(settings.peers?.advertise.host.lowercased() ?? ""),
            !read.peer.subject.addresses.contains(host)
        {
            throw UsageError(
                "\(tls.certificate) is not for the node's address \(host): `weft node --check` prints what to run")
        }
    }
}
