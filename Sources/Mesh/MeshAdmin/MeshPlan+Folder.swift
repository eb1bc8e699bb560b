// The config files of nodes in the folder of `weft ca`, and the mesh that they tell of when a node is added.
import MeshAccess
import PKI
import Settings
package import SystemPackage

extension MeshPlan {
    private static let nodeFile = "node.yaml"
    private static let buildsFile = "mesh.yaml"

    /// The mesh that is there, and `node`. Nil where no other node has a config: who wrote those knows what one more says.
    package init?(of folder: AuthorityDirectory, with node: PeerOperand) throws {
        let others = folder.entries().filter {
            $0.role == .node && $0.name != node.name && CertificateFiles.exists($0.folder.appending(Self.nodeFile))
        }
        let configs = try others.map { try SettingsFile.node($0.folder.appending(Self.nodeFile).string) }
        guard let other = others.first, let config = configs.first, let peers = config.peers else { return nil }
        let operands = try configs.compactMap { config in
            try config.peers.map { try PeerOperand("\(config.name)=\($0.advertise.host)") }
        }
        nodes = operands + [node]
        clients = try config.administrators.compactMap {
            guard case .client(let name) = $0 else { return nil }
            return try PeerOperand(name)
        }
        port = peers.advertise.port
        if case .voters(let names, _) = config.ledger {
            voters = nodes.filter { names.contains($0.name) }
        } else {
            voters = []
        }
        renewer = nil
        nodeClasses = try other.files.read().classes
    }

    /// Writes what is not there yet: how `node` runs and, where they use the mesh, how builds on its host find it. False when
    /// the node has a config.
    package func addConfigs(of node: PeerOperand, to folder: FilePath) throws -> Bool {
        func add(_ text: @autoclosure () throws -> String, as name: String) throws -> Bool {
            let path = folder.appending(name)
            guard !CertificateFiles.exists(path) else { return false }
            try CertificateFiles.makeFolder(folder)
            try CertificateFiles.write(try text(), to: path, isSecret: false, replaces: false)
            return true
        }
        if nodesBuild { _ = try add(try config(ofBuildsOn: node), as: Self.buildsFile) }
        return try add(try config(of: node), as: Self.nodeFile)
    }

    package static func removeConfigs(from folder: FilePath) {
        for name in [nodeFile, buildsFile] { CertificateFiles.remove(folder.appending(name)) }
    }
}
