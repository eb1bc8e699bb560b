// The images that clusters use, by repository.
import Digests
package import Images

package struct ImagesInUse: Sendable {
    /// Each tag and digest with the first user that was inserted for it.
    struct Uses: Sendable {
        var tags: [String: String] = [:]
        var digests: [BlobDigest: String] = [:]
    }

    private var uses: [RepositoryName: Uses] = [:]

    package init() {}

    /// `REPO:TAG@DIGEST` protects both the tag and the digest; `REPO` alone means the tag `latest`.
    ///
    /// - Parameter user: shown as the reason, such as `ctx/prod shop/deployment/web`.
    package mutating func insert(_ image: ImageReference, user: String) {
        if let tag = image.tag ?? (image.digest == nil ? "latest" : nil), uses[image.repository]?.tags[tag] == nil {
            uses[image.repository, default: Uses()].tags[tag] = user
        }
        if let digest = image.digest, uses[image.repository]?.digests[digest] == nil {
            uses[image.repository, default: Uses()].digests[digest] = user
        }
    }

    /// A cluster may pull through a mirror, a proxy or another name of the host. So tags and digests count for every name
    /// whose path ends with the repository's. A namesake in another registry then keeps an image too many.
    subscript(repository: RepositoryName) -> Uses {
        var all = uses[repository] ?? Uses()
        let aliases = uses.filter { $0.key != repository && "/\($0.key.path)".hasSuffix("/" + repository.path) }
        for (_, alias) in aliases.sorted(by: { $0.key.description < $1.key.description }) {
            all.tags.merge(alias.tags) { first, _ in first }
            all.digests.merge(alias.digests) { first, _ in first }
        }
        return all
    }
}
