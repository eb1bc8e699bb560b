// Bounds the size of a publication.

/// A record beyond these size limits is refused before it is proposed, and again when it is read.
package enum PublicationLimits {
    /// Bytes of a manifest that is kept whole: some 300 layers.
    package static let manifestBytesMax = 64 << 10
    package static let diffIDsMax = 1_000
    /// Each is a condition of the transaction that records the child: they have to fit etcd's own limit of operations.
    package static let parentsMax = 60
    package static let commitsMax = 16
    /// Bytes of a nonce, a commit, a publisher's name, a class.
    package static let wordBytesMax = 128
    /// Bytes of a whole record.
    package static let recordBytesMax = manifestBytesMax + (96 << 10)
    /// The most publications of one digest that a ledger lists. Older stages are known by their tags, like those that
    /// werf published.
    package static let publicationsMax = 500
}
