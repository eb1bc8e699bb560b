// Defines the part of a mesh's caches that one build writes (Scopes.md).

/// A partition separates the caches of builds that do not trust each other: step records, cache mounts, fingerprints
/// and remote caches are keyed by its `name`.
///
/// | Name | Holds |
/// |---|---|
/// | `CLASS` | what the clients without a login share |
/// | `CLASS/~CLIENT` | the steps of one such client that a secret has touched, and their cache mounts |
/// | `CLASS/REPOSITORY` | the results of a repository's protected refs |
/// | `CLASS/REPOSITORY.REF` | the results of one review |
/// | `CLASS/*` | the steps that protected refs share with all repositories |
///
/// A client that builds for others without a server's certificate writes `CLIENT:` before the part after the slash. All
/// capitals but `CLASS` stand for hashes, which contain none of these marks.
package struct CachePartition: Hashable, Sendable {
    /// The longest `name`.
    package static let bytesMax = 128

    package let buildClass: String
    /// The part of the name after the slash.
    package let scope: String

    package init(buildClass: String, scope: String = "") {
        self.buildClass = buildClass
        self.scope = scope
    }

    package init(name: String) {
        let parts = name.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        self.init(buildClass: String(parts[0]), scope: parts.count > 1 ? String(parts[1]) : "")
    }

    package init(buildClass: String, client: String) { self.init(buildClass: buildClass, scope: "~" + client) }

    package var name: String { scope.isEmpty ? buildClass : buildClass + "/" + scope }
    /// Whether all clients of a class share it. The partition of a host's own user has no class.
    package var isCommon: Bool { scope.isEmpty && !buildClass.isEmpty }
    /// Whether it belongs to one client without a login.
    package var isPersonal: Bool { scope.contains("~") }
    /// Whether it belongs to jobs that have logged in.
    package var isScoped: Bool { !scope.isEmpty && !isPersonal }
    package var isProtected: Bool { isScoped && !scope.contains(".") }

    /// The partition for all that no secret has touched, which a client shares with its class.
    package var common: CachePartition { isPersonal ? CachePartition(buildClass: buildClass) : self }

    /// The client that keeps this partition for one of its callers, or nil.
    package var keeper: String? { scope.firstIndex(of: ":").map { String(scope[..<$0]) } }

    package func kept(by client: String) -> CachePartition {
        CachePartition(buildClass: buildClass, scope: client + ":" + scope)
    }

    /// The partition that the protected refs of the same repository have in `buildClass`.
    package func protected(in buildClass: String) -> CachePartition {
        CachePartition(buildClass: buildClass, scope: String(scope.prefix { $0 != "." }))
    }

    /// The partition in which the protected refs of `buildClass` share steps. Nodes can't verify which refs a keeper
    /// builds for, so its callers have their own.
    package func shared(in buildClass: String) -> CachePartition {
        let shared = CachePartition(buildClass: buildClass, scope: "*")
        return isScoped ? keeper.map(shared.kept) ?? shared : shared
    }
}
