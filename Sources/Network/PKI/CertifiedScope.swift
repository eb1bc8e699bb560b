// The part of the mesh's caches that a job's certificate is limited to (Scopes.md).

import Digests

/// In a certificate it is the URI `weft-scope:ID:REPOSITORY`, the latter in hexadecimal.
package struct CertifiedScope: Hashable, Sendable {
    private static let scheme = "weft-scope:"
    private static let repositoryBytesMax = 255

    /// As `CachePartition.scope`.
    package let id: String
    /// The path, such as `acme/shop`. It may change while `id` stays. Empty where it is too long.
    package let repository: String

    package init(id: String, repository: String) {
        self.id = id
        self.repository = repository.utf8.count <= Self.repositoryBytesMax ? repository : ""
    }

    init?(uri: String) {
        guard uri.hasPrefix(Self.scheme) else { return nil }
        let parts = uri.dropFirst(Self.scheme.count).split(separator: ":", omittingEmptySubsequences: false)
        let path = parts.dropFirst().first.flatMap { Hexadecimal.bytes(String($0)) } ?? []
        self.init(id: String(parts[0]), repository: String(decoding: path, as: UTF8.self))
    }

    var uri: String { Self.scheme + id + ":" + Hexadecimal.text(Array(repository.utf8)) }
}
