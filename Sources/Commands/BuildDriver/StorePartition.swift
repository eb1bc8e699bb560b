// Decides which part of this host's store a build reads and writes (Scopes.md#a-runner-that-keeps-its-store).
import MeshAccess
import PKI
import Settings
import Stages

/// CI jobs that follow each other on a runner get no stage, step or cache mount from each other through its store. A person
/// has the same part with and without a mesh, so that `weft run --mesh none` finds what the mesh built.
enum StorePartition {
    /// A node may use the same store, and none of its classes has a colon.
    private static let prefix = "host:"

    /// Returns "" for the user of the host. A mesh config that can't be read fails the build when that opens the mesh.
    ///
    /// - Parameter option: --mesh.
    static func name(mesh option: String?) -> String {
        guard let settings = try? SettingsFile.client(option: option),
            let peer = try? MeshFiles(settings.tls).read().peer,
            peer.subject.job != nil || peer.subject.scope != nil || settings.isFromEnvironment
        else { return "" }
        return prefix + Tenant(peer, through: peer, in: settings.buildClass).home.name
    }
}
