// Defines the part of a mesh's caches that one build writes (Scopes.md).

/// A partition separates the caches of builds that do not trust each other: step records, cache mounts, fingerprints
/// and remote caches are keyed by its `name`. That is the class alone for a client without a login, as in all earlier
/// releases, and `CLASS/SCOPE` for a job.
package struct CachePartition: Hashable, Sendable {
    /// The longest `name`.
    package static let bytesMax = 128

    package let buildClass: String
    /// `REPOSITORY` for a protected ref and `REPOSITORY.REF` for any other, both hashed. Empty without a login.
    package let scope: String

    package init(buildClass: String, scope: String = "") {
        self.buildClass = buildClass
        self.scope = scope
    }

    package init(name: String) {
        let parts = name.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        self.init(buildClass: String(parts[0]), scope: parts.count > 1 ? String(parts[1]) : "")
    }

    package var name: String { isScoped ? buildClass + "/" + scope : buildClass }
    package var isScoped: Bool { !scope.isEmpty }
    package var isProtected: Bool { isScoped && !scope.contains(".") }

    /// The partition that the protected refs of the same repository have in `buildClass`.
    package func protected(in buildClass: String) -> CachePartition {
        CachePartition(buildClass: buildClass, scope: String(scope.prefix { $0 != "." }))
    }
}
