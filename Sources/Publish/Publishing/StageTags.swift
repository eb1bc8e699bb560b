// Defines what `PublishProtocol` needs of a repo: its tags, and the images behind them.
import Digests
import Images
import Ledgers
import Solver

/// This is a repo as the publication protocol sees it. `RegistryTags` implements it for a registry, and the simulation
/// for a model of one.
protocol StageTags: Sendable {
    /// As the user wrote it: the report's and the dependents' name of the repo.
    var name: String { get }
    /// The user named a lock server, so builders that ask no ledger may publish to the repo.
    var isLockNamed: Bool { get }

    /// All tags, as they are now.
    func listed() async throws -> TagListing
    /// Those with a prefix, as they are now; nil where that takes a listing of all.
    func listed(startingWith prefix: String) async throws -> [String]?
    /// The last listing of this build.
    func lastListed() async -> TagListing?
    /// The repo's tags say that builders publish to it that hold other locks, and ask no ledger.
    func hasStrangers(_ listing: TagListing) -> Bool
    /// What the tag of `id` holds; nil when there is none.
    func tagged(_ id: StageID) async throws -> BlobDigest?
    /// The manifest in the form that the repo takes; the repo has its blobs.
    func acceptedForm(of manifest: EncodedDocument) async throws -> EncodedDocument
    /// Makes the tag; the repo has the manifest's blobs. Throws `TagTaken` where it is immutable and has another manifest.
    func put(_ manifest: EncodedDocument, at id: StageID) async throws
    /// Makes a tag that says something and holds no stage.
    func putMarker(_ tag: String) async throws

    /// Throws `UnusableStage` for one that is gone or broken.
    func summary(_ id: StageID) async throws -> StageSummary
    /// What the ledger records of the image of `id`.
    func image(of id: StageID) async throws -> Publication.Image
    /// The stage `id` has the manifest `digest`, which this node wrote or read before.
    func remember(_ id: StageID, _ digest: BlobDigest) throws -> StageSummary
    /// The manifest of a publication that was cut short, once the repo has all its blobs; nil when a part is nowhere.
    func completed(_ publication: Publication) async throws -> EncodedDocument?

    /// Milliseconds by which this host's clock is off others for certain, by their names.
    func clockOffsets() async throws -> [String: Int64]
    /// Tells the user, once in a build.
    func warnOfClock(_ warning: String)
}

/// The tag is immutable, and already has another manifest.
struct TagTaken: Error {}
