// Identifies the repo that a record belongs to.
import Digests

/// The ID is 32 hexadecimal digits of the hash of the repo's name. That name is the ID from a config, or the canonical
/// lower-case host:port/path, so all builders get the same value.
package struct RepoID: Hashable, Sendable, CustomStringConvertible {
    package let text: String

    package init(name: String) { text = String(BlobDigest(of: Array(name.utf8)).hex.prefix(32)) }

    package var description: String { text }
}
