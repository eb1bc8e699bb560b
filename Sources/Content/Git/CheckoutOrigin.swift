// The repository and commit that a directory was checked out from.

import FileTrees
package import SystemPackage

package struct CheckoutOrigin: Sendable {
    package let url: RemoteURL?
    package let commit: String
    /// The directory's path from the top of the work tree.
    package let path: String

    /// Nil outside a repository. Runs git, without the network.
    package init?(of directory: FilePath) {
        guard let repository = try? Repository.discover(from: directory) else { return nil }
        self.init(of: repository)
    }

    package init(of repository: Repository) {
        url = (try? GitConfig(repository.git, in: repository.workTree))?["remote.origin.url"].map { RemoteURL($0) }
        commit = repository.head.hex
        path = repository.projectPath
    }
}
