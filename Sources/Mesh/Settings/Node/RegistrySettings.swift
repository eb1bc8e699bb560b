// What a node's config says of the registry that it is.

package struct RegistrySettings: Equatable, Sendable {
    package let listen: Endpoint
    package let advertise: Endpoint
    /// Others under which clients know it.
    package let names: [Endpoint]
    /// Nil: plain HTTP, on a loopback address only.
    package let tls: KeyPair?
    package let anonymousPull: Bool
    /// File of names and hashes of tokens.
    package let users: String?
    package let push: [RepoRule]
    package let pull: [RepoRule]
    /// Those who get the `:local` images of the node's store, besides the owner of that store.
    package let localImages: [Principal]
    package let upstreams: [Upstream]
    /// Repos whose images can be had again.
    package let caches: [RepoPattern]

    /// All under which clients know it.
    package var addresses: [Endpoint] { [advertise, listen] + names }

    /// True for repos without an upstream's name that `push` has a rule for, and for projects that are built here: what
    /// the mesh has of them counts before what Docker Hub has by the same name. Its own images of one word are asked for
    /// as `library/WORD`.
    package func isOwn(_ repo: String) -> Bool {
        !upstreams.contains { repo.hasPrefix($0.name + "/") }
            && (!repo.contains("/") || push.contains { $0.covers(repo) })
    }
}

/// Paths of a certificate and its key.
package struct KeyPair: Equatable, Sendable {
    package let certificate: String
    package let key: String
}

package struct RepoRule: Equatable, Sendable {
    package let repos: [RepoPattern]
    package let who: [Principal]

    /// - Parameter principals: all that is known of who asks; `.anyone` is added here.
    package func allows(_ principals: [Principal], repo: String) -> Bool {
        who.contains { $0 == .anyone || principals.contains($0) } && covers(repo)
    }

    func covers(_ repo: String) -> Bool { repos.contains { $0.matches(repo) } }
}

package struct Upstream: Equatable, Sendable {
    /// As clients ask for it; a registry's host name as a rule.
    package let name: String
    /// Without a slash at its end.
    package let url: String
    package let allow: [RepoPattern]

    package func allows(_ repo: String) -> Bool { allow.contains { $0.matches(repo) } }

    /// Without TLS.
    package var isPlain: Bool { url.hasPrefix("http://") }
    /// HOST[:PORT][/PATH]
    package var place: String { String(url.dropFirst(isPlain ? "http://".count : "https://".count)) }
}
