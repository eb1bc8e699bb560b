// Everything that a build tells people and scripts while it runs; views and reports are made of nothing else.
package import Digests
package import Stages

package enum BuildEvent: Sendable {
    /// The sets of images, as werf prints them, before the first stage runs.
    case planned(sets: [[PlannedImage]], limit: Int?)
    case imageStarted(image: String)
    /// A Docker build has looked a base up in its registry. `subject` is that of the transfers of its layers.
    case baseResolved(line: String, subject: String)
    /// A stage that the repo has; nothing is fetched for it.
    case stageReused(StageTitle, StageFacts)
    /// A step whose result this node remembers.
    case stepRemembered(StageTitle)
    /// A cached step below another one; logs name only the topmost.
    case stepSkipped(StageTitle)
    /// The scheduler gave the stage a slot: it runs, or is published, from now on.
    case assigned(StageTitle, StageAssignment)
    case stageStarted(StageTitle)
    case stageOutput(StageTitle, line: String, isError: Bool)
    /// An unfinished line that the step overwrites with carriage returns.
    case stageProgress(StageTitle, line: String)
    case stageRan(StageTitle, duration: Duration, layerByteCount: Int64?)
    case publishStarted(StageTitle, repo: String)
    /// `adopted`: somebody else published first, and their bytes are used.
    case stagePublished(StageTitle, StageFacts, duration: Duration, adopted: Bool)
    /// An image that is returned instead of published has its config; it ends an assignment of kind `publish`.
    case imageAssembled(StageTitle, byteCount: Int64)
    case stageFailed(StageTitle, message: String)
    case stageStopped(StageTitle)
    /// After the last stage: the inputs of a built stage that differ from those of an earlier build.
    case missExplained(StageTitle, cause: String)
    /// Bytes moved of one transfer so far; `total` nil when unknown.
    case transferred(Transfer, byteCount: Int64, total: Int64?)
    /// Once for each platform of an image.
    case imageFinished(ImageRecord)
    /// The stage was made a second time to compare its files. `differences` in words; empty when there are none.
    case verified(StageTitle, on: String, differences: [String])
    case warning(String)
    /// For `--log-verbose`.
    case detail(String)
    /// Once more than one candidate was looked at: what must exist and does not (`--check-built-images`).
    case missing(StageTitle, digest: StageDigest)
    /// Nodes of the mesh keep a record of the build under this ID.
    case recording(id: String, link: String)
    /// The terminal belongs to a shell until `shellClosed`.
    case shellOpened(notice: String)
    case shellClosed
}

/// What a slot is taken for.
package struct StageAssignment: Hashable, Sendable {
    package enum Kind: String, Sendable {
        case run
        case copy
        case makeDirectory = "make-directory"
        case config
        case publish
    }

    /// The run or publication whose end made a stage ready.
    package struct Predecessor: Hashable, Sendable {
        package let title: StageTitle
        package let isPublication: Bool

        package init(_ title: StageTitle, isPublication: Bool) {
            self.title = title
            self.isPublication = isPublication
        }
    }

    package let kind: Kind
    /// As the scheduler numbers nodes.
    package let node: UInt32
    /// As people know it; empty for the host that was asked.
    package let nodeName: String
    package let digest: StageDigest?
    /// Since its inputs were ready.
    package var queueTime = Duration.zero
    package var miss = CacheMiss.absent
    package var predecessor: Predecessor?

    package init(kind: Kind, node: UInt32, nodeName: String = "", digest: StageDigest?) {
        self.kind = kind
        self.node = node
        self.nodeName = nodeName
        self.digest = digest
    }
}

/// Why a stage is built.
package enum CacheMiss: Hashable, Sendable, CustomStringConvertible {
    case ignored
    case lostSnapshot
    case rebuiltInput(StageTitle)
    case otherVariant
    case absent

    package var description: String {
        switch self {
        case .ignored: "the cache was disabled"
        case .lostSnapshot: "a later step needs its lost files in a cache mount"
        case .rebuiltInput(let input): "\(input) was rebuilt"
        case .otherVariant: "the repo has its digest only with other inputs or commits"
        case .absent: "no cache has a result for its inputs"
        }
    }
}

package struct Transfer: Hashable, Sendable {
    package enum Direction: Hashable, Sendable {
        case pull
        case push
    }

    package let direction: Direction
    /// The image or stage that the bytes belong to.
    package let subject: String
    package let blob: BlobDigest

    package init(_ direction: Direction, subject: String, blob: BlobDigest) {
        self.direction = direction
        self.subject = subject
        self.blob = blob
    }
}

package struct PlannedImage: Hashable, Sendable {
    /// "" for the nameless image.
    package let name: String
    package let isFinal: Bool

    package init(name: String, isFinal: Bool) {
        self.name = name
        self.isFinal = isFinal
    }
}

/// What is known of a stage that is in the repo.
package struct StageFacts: Hashable, Sendable {
    package let id: StageID
    /// `REPO:TAG`
    package let name: String
    /// The image id: digest of the config.
    package let imageID: BlobDigest
    /// Digest of the manifest; nil in local storage.
    package let manifestDigest: BlobDigest?
    /// Unix time in nanoseconds.
    package let createdAt: Int64
    /// Bytes of the layers as stored.
    package let byteCount: Int64
    /// Bytes that the stage added to what it is built on; nil where that is not known.
    package let addedByteCount: Int64?
    /// Label `werf-project-repo-commit`; empty without it.
    package let commit: String
    /// Nil where the tag is `id`.
    private var reportedTag: String?

    package init(
        id: StageID, name: String, imageID: BlobDigest, manifestDigest: BlobDigest?, createdAt: Int64,
        byteCount: Int64, addedByteCount: Int64?, commit: String
    ) {
        self.id = id
        self.name = name
        self.imageID = imageID
        self.manifestDigest = manifestDigest
        self.createdAt = createdAt
        self.byteCount = byteCount
        self.addedByteCount = addedByteCount
        self.commit = commit
    }

    /// Of the index of an image's platforms. As in werf its digest is its image id, and it has no size and no commit.
    package init(index id: StageID, repo: String, digest: BlobDigest, isRemote: Bool) {
        self.init(
            id: id, name: "\(repo):\(id)", imageID: digest, manifestDigest: isRemote ? digest : nil, createdAt: 0,
            byteCount: 0, addedByteCount: nil, commit: "")
    }

    package var tag: String { reportedTag ?? id.description }

    /// The same image under the tag that a build report names. The ID of an index can't be read from its tag.
    package func tagged(_ tag: String) -> StageFacts {
        var facts = self
        facts.reportedTag = tag
        return facts
    }

    /// The same image under another `REPO:TAG`.
    package func named(_ name: String) -> StageFacts {
        StageFacts(
            id: id, name: name, imageID: imageID, manifestDigest: manifestDigest, createdAt: createdAt,
            byteCount: byteCount, addedByteCount: addedByteCount, commit: commit)
    }
}

extension StageTitle {
    /// Logs show the index of an image's platforms as one more stage of the image.
    package init(indexOf image: String) { self.init(image: image, name: "index", text: "", place: "") }
}
