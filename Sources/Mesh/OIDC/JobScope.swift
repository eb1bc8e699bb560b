// Derives the ID of a job's scope from what identifies its repository and ref (Scopes.md).

import Digests
import GoCompat
import PKI

/// Stored caches are keyed by the ID, so its formula must stay the same in later releases.
///
/// A revoked job may have written to the scope's cache mounts, and so have influenced any later step. The ID therefore covers
/// the revoked serial numbers of the scope's jobs: each revocation starts an empty scope, on all nodes and in the remote cache.
struct JobScope {
    private let repository: [String]
    private let ref: [String]?
    private let path: String

    /// - Parameter ref: nil for a protected ref.
    init(repository: [String], ref: [String]?, path: String) {
        self.repository = repository
        self.ref = ref
        self.path = path
    }

    /// Goes into the serial numbers of the scope's certificates, since nodes store nothing about a login.
    var serialTag: [UInt8] { Self.hash(repository + (ref ?? []), bytes: 4) }

    /// Stores keep steps under this ID, so its form must not change.
    func certified(after denied: DenyList) -> CertifiedScope {
        var parts = [Self.hash(repository + denied.serials(tagged: Self.hash(repository, bytes: 4)), bytes: 12)]
        if let ref { parts.append(Self.hash(ref + denied.serials(tagged: serialTag), bytes: 9)) }
        let id = parts.map { Base64.encode($0).replacing("+", with: "-").replacing("/", with: "_") }
        return CertifiedScope(id: id.joined(separator: "."), repository: path)
    }

    private static func hash(_ texts: [String], bytes: Int) -> [UInt8] {
        Array(BlobDigest(of: Array(texts.map { "\($0.utf8.count) \($0)" }.joined().utf8)).rawBytes.prefix(bytes))
    }
}
