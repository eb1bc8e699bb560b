// The mesh config of a command and the certificate that it names, from one reading of their files.
package import Settings

package struct ClientIdentity {
    package let settings: ClientSettings
    package let files: MeshFiles.Read

    /// Returns nil without a mesh, and for files that can't be read: whoever opens the mesh reports that.
    ///
    /// - Parameter option: --mesh.
    package init?(mesh option: String?) {
        guard let settings = try? SettingsFile.client(option: option), let files = try? MeshFiles(settings.tls).read()
        else { return nil }
        self.settings = settings
        self.files = files
    }

    /// Whether the certificate has the config's class and has not expired.
    package var isUsable: Bool { (try? MeshFiles(settings.tls).check(files.peer, for: settings)) != nil }
}
