// A remote of the configuration in the terms of the cache of remotes.
package import Git
package import Projects
package import Stages

extension RemoteRevision {
    package init(_ revision: GitRemote.Revision) {
        switch revision {
        case .defaultBranch: self = .defaultBranch
        case .branch(let name): self = .branch(name)
        case .tag(let name): self = .tag(name)
        case .commit(let id): self = .commit(id)
        }
    }
}

extension GitRemote {
    /// - Parameter secret: reads the password from its source.
    package func credentials(secret: (Secret) throws -> [UInt8]) rethrows -> HTTPLogin? {
        try basicAuth.map {
            HTTPLogin(username: $0.username, password: String(decoding: try secret($0.password), as: UTF8.self))
        }
    }
}
