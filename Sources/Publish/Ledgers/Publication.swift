// Defines the ledger's record of one published stage.
package import Digests

/// A publication ties a stage ID permanently to one manifest, and records its parents and its author. Only its state
/// changes.
package struct Publication: Hashable, Sendable {
    /// The state says how far a publication has come. Marks move it only forward.
    package enum State: String, Sendable {
        /// Recorded; its tag may not stand yet.
        case won
        /// Its tag stood when this was written.
        case tagged
        /// Its tag was gone when this was written: it counts no more, until it is proposed again.
        case cleaned
        /// Will never be chosen; its timestamp is not used again.
        case rejected

        /// Others may be built on it.
        package var isUsable: Bool { self == .won || self == .tagged }

        /// Returns the state after a mark. Tagged never becomes won, only a tagged publication becomes cleaned, no mark
        /// undoes cleaned, and rejected is final.
        package func marked(_ next: State) -> State {
            switch (self, next) {
            case (.rejected, _), (_, .rejected): .rejected
            case (.cleaned, _), (.tagged, .cleaned): .cleaned
            case (.tagged, _), (_, .tagged): .tagged
            case (.won, _): .won
            }
        }

        /// Returns the state after a mark by a caller that knew this state, when the actual one is `current`. Rejecting
        /// a won publication has no effect once it was tagged, because a build was told that it is published.
        package func marked(_ next: State, from current: State) -> State {
            let hadTag = current == .tagged || current == .cleaned
            return self == .won && next == .rejected && hadTag ? current : current.marked(next)
        }
    }

    /// The origin says whether a build proposed the publication, or it was recorded from an existing tag.
    package enum Origin: String, Sendable {
        case proposal
        /// The repo had it before the ledger did.
        case tag
    }

    /// This is what the ledger keeps of a stage's image, so that another builder can finish an interrupted publication.
    package struct Image: Hashable, Sendable {
        package let manifest: BlobDigest
        /// The manifest, which a builder needs to finish the publication of one that crashed. It is empty above
        /// `PublicationLimits.manifestBytesMax`, and is then fetched from a holder of the image's blobs.
        package let manifestBytes: [UInt8]
        package let config: BlobDigest
        /// The diff IDs of its layers, the lowest first.
        package let diffIDs: [BlobDigest]

        package init(manifestBytes: [UInt8], config: BlobDigest, diffIDs: [BlobDigest]) {
            let isKept = manifestBytes.count <= PublicationLimits.manifestBytesMax
            self.init(
                manifest: BlobDigest(of: manifestBytes), manifestBytes: isKept ? manifestBytes : [], config: config,
                diffIDs: diffIDs)
        }

        /// As it was recorded.
        init(manifest: BlobDigest, manifestBytes: [UInt8], config: BlobDigest, diffIDs: [BlobDigest]) {
            self.manifest = manifest
            self.manifestBytes = manifestBytes
            self.config = config
            self.diffIDs = diffIDs
        }
    }

    /// A parent is a publication that this one was built on, copies from or refers to. It must be usable and have this
    /// manifest when this one is recorded.
    package struct Parent: Hashable, Sendable {
        package let id: StageID
        package let manifest: BlobDigest

        package init(id: StageID, manifest: BlobDigest) {
            self.id = id
            self.manifest = manifest
        }
    }

    /// The author is the publisher's identity, which a voter takes from the link's certificate.
    package struct Author: Hashable, Sendable {
        package let name: String
        package let `class`: String

        package init(name: String, class: String) {
            self.name = name
            self.class = `class`
        }

        /// A host's own ledger records no author.
        package static let unnamed = Author(name: "", class: "")
    }

    package let id: StageID
    /// Tells this proposal from another one with the same content.
    package let nonce: String
    package let image: Image
    package let parents: [Parent]
    /// The git commits that its stage recorded.
    package let commits: [String]
    package let author: Author
    package let origin: Origin
    package var state: State

    package init(
        id: StageID, nonce: String, image: Image, parents: [Parent] = [], commits: [String] = [],
        author: Author = .unnamed, origin: Origin = .proposal, state: State = .won
    ) {
        self.id = id
        self.nonce = nonce
        self.image = image
        self.parents = parents
        self.commits = commits
        self.author = author
        self.origin = origin
        self.state = state
    }

    package var manifest: BlobDigest { image.manifest }

    /// The same proposal, however far it got since.
    package func isSameProposal(as other: Publication) -> Bool { id == other.id && nonce == other.nonce }

    /// `known` was cleaned away, and counts again when this is proposed.
    package func bringsBack(_ known: Publication) -> Bool {
        known.state == .cleaned && known.id == id && known.manifest == manifest
    }
}

extension Publication {
    /// The same, published by `author`.
    package func by(_ author: Author) -> Publication {
        Publication(
            id: id, nonce: nonce, image: image, parents: parents, commits: commits, author: author, origin: origin,
            state: state)
    }
}
