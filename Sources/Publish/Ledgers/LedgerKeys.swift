// Defines the ledger's keys in etcd, and the format of a publication's state.
import Digests
import Etcd

/// These are the keys of the ledger and of one repo in it.
///
/// ```
/// weft/epoch                            the ledger's epoch
/// weft/keys                             its key, and those of the ledgers that it was restored from (EpochKey)
/// weft/names                            which names of repos mean the same one (RepoNames), as the voters agreed
/// weft/names/VOTER                      what the config of a voter said of that when it was started last
/// weft/quiet                            since when what has not changed (QuietNote)
/// weft/toll                             empty; written with every change, so that the quota holds for it (EtcdCommits)
/// weft/r/REPO                           the name of a repo, which can't be told from its id
/// weft/p/REPO/DIGEST/TIMESTAMP          a publication (PublicationText), written once
/// weft/p/REPO/DIGEST/TIMESTAMPs         its state: `sha256:MANIFEST won`
/// ```
/// Each record has its own key. One value per digest would be rewritten, manifests included, with each publication and
/// mark, and could outgrow etcd's limit. "The list is unchanged" needs no head key: it is one condition on all keys of
/// the digest, that none was written after the revision that was read. The state has its own key too, so that a mark is
/// a small compare-and-set without a read, and a child's condition on its parent compares values and needs no revision.
/// Two keys per record cost some 0.6 KB of a voter's memory, so a million records need less than a GB.
struct LedgerKeys: Sendable {
    /// The prefix of all the ledger's keys, since an external etcd may hold other data.
    let prefix: String
    let repo: RepoID

    static func epoch(_ prefix: String) -> [UInt8] { Array("\(prefix)epoch".utf8) }

    static func epochKeys(_ prefix: String) -> [UInt8] { Array("\(prefix)keys".utf8) }

    static func names(_ prefix: String) -> [UInt8] { Array("\(prefix)names".utf8) }

    static func names(_ prefix: String, of voter: String) -> [UInt8] { names(prefix) + Array("/\(voter)".utf8) }

    static func quiet(_ prefix: String) -> [UInt8] { Array("\(prefix)quiet".utf8) }

    static func toll(_ prefix: String) -> [UInt8] { Array("\(prefix)toll".utf8) }

    var epoch: [UInt8] { Self.epoch(prefix) }

    static func repoNames(_ prefix: String) -> [UInt8] { Array("\(prefix)r/".utf8) }

    static func name(of repo: RepoID, _ prefix: String) -> [UInt8] { repoNames(prefix) + Array(repo.text.utf8) }

    private var top: String { "\(prefix)p/\(repo)/" }

    var all: [UInt8] { Array(top.utf8) }

    func list(_ digest: StageDigest) -> KeyRange { .all(startingWith: Array("\(top)\(digest)/".utf8)) }

    func record(_ id: StageID) -> [UInt8] { Array("\(top)\(id.digest)/\(Self.digits(id))".utf8) }

    func state(_ id: StageID) -> [UInt8] { record(id) + [Self.stateMark] }

    private static let stateMark = UInt8(ascii: "s")

    /// As in the tag: the order of keys is that of time.
    private static func digits(_ id: StageID) -> Substring { id.description.split(separator: "-")[1] }

    enum Name: Hashable {
        case record(StageID)
        case state(StageID)
    }

    /// Nil for a key that is none of a publication.
    func name(_ key: [UInt8]) -> Name? {
        guard key.starts(with: all) else { return nil }
        var rest = key.dropFirst(all.count)
        let isState = rest.last == Self.stateMark
        if isState { rest.removeLast() }
        guard let text = String(validating: rest, as: UTF8.self) else { return nil }
        let parts = text.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 2, let id = StageID(tag: "\(parts[0])-\(parts[1])") else { return nil }
        return isState ? .state(id) : .record(id)
    }
}

/// This is the value of a state's key. It begins with the manifest's digest, so one comparison checks both manifest and
/// state.
struct StateText: Hashable {
    let manifest: BlobDigest
    let state: Publication.State

    var bytes: [UInt8] { Array("\(manifest) \(state.rawValue)".utf8) }

    init(_ manifest: BlobDigest, _ state: Publication.State) {
        self.manifest = manifest
        self.state = state
    }

    init?(_ bytes: [UInt8]) {
        let words = String(decoding: bytes, as: UTF8.self).split(separator: " ", omittingEmptySubsequences: false)
        guard words.count == 2, let manifest = BlobDigest(words[0]),
            let state = Publication.State(rawValue: String(words[1]))
        else { return nil }
        self.init(manifest, state)
    }

    /// The publication at `key` is there with `manifest`, and others may be built on it.
    static func isUsable(_ key: [UInt8], _ manifest: BlobDigest) -> [Transaction.Compare] {
        StateText(manifest, .cleaned).isFurther(than: key)
    }

    /// Requires that the publication at `key` has the same manifest and has not yet reached this state, in the order
    /// won, tagged, cleaned, rejected. As bytes, cleaned < rejected < tagged < won, and a space sorts before an
    /// exclamation mark. States that later releases add are compared in the same way.
    func isFurther(than key: [UInt8]) -> [Transaction.Compare] {
        let word =
            switch state {
            case .won, .tagged: state.rawValue
            case .cleaned: Publication.State.rejected.rawValue
            case .rejected: ""
            }
        return [
            .init(.one(key), .greater, .value(Array("\(manifest) \(word)".utf8))),
            .init(.one(key), .less, .value(Array("\(manifest)!".utf8))),
        ]
    }
}
