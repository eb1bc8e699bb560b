// When this host last looked for stages that were cleaned away from a repo, and how far it came: a file's time and text.
import Digests
import FoundationEssentials
import Ledgers
import Linux
import Registry
import SystemPackage
import Tasks

struct SweepTimes {
    private let folder: FilePath

    private static let interval: TimeInterval = 3_600
    /// For all of it, the search for voters too: the build is over, and somebody waits. The next one goes on from there.
    static let lookTimeMax = Duration.seconds(5)

    /// Looks at the page of records after `last`, and gives its last one; nil when there are no more.
    typealias PageLook = @Sendable (_ last: StageID?) async throws -> StageID?

    /// - Parameter ledger: where this host remembers things of the mesh's ledger.
    init(ledger: FilePath) { folder = ledger.appending("swept") }

    /// Of hosts that build for the first time one in so many looks: there may be no others, and each would be too many.
    private static let newHosts: UInt64 = 32

    /// True once an hour, and at first by chance.
    func isDue(_ repo: RepoID, chance: UInt64 = .random(in: .min ... .max)) throws -> Bool {
        let file = folder.appending(repo.text).string
        let last = (try? FileManager.default.attributesOfItem(atPath: file))?[.modificationDate] as? Date
        // The clock may have been set back since.
        if let last, abs(last.timeIntervalSinceNow) < Self.interval { return false }
        try FileManager.default.createDirectory(
            atPath: folder.string, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        try note(last == nil ? Self.place(by: chance) : self.last(of: repo), of: repo)
        return last != nil || chance.isMultiple(of: Self.newHosts)
    }

    /// Where a host begins that knows of no look: nobody comes to the end of a large repo from its first record, and nobody
    /// to its first records from elsewhere.
    private static func place(by chance: UInt64) -> StageID? {
        chance % (2 * newHosts) == newHosts ? StageID(digest: StageDigest(of: ["\(chance)"]), timestamp: 1) : nil
    }

    /// The last record that was looked at; nil where the next look begins anew.
    func last(of repo: RepoID) -> StageID? {
        let text = try? String(contentsOfFile: folder.appending(repo.text).string, encoding: .utf8)
        return text.flatMap { StageID(tag: $0) }
    }

    func note(_ last: StageID?, of repo: RepoID) throws {
        let bytes = Array((last?.description ?? "").utf8)
        try AtomicFile.write(bytes, to: folder.appending(repo.text), mode: 0o644, durability: .content)
    }

    /// Looks at the records of `repo` page by page, from where the last look ended.
    /// - Parameter begin: finds them; nil: there are none.
    func look(
        at repo: RepoID, timeMax: Duration = Self.lookTimeMax,
        _ begin: @escaping @Sendable () async throws -> PageLook?
    ) async throws {
        let tooLong = LedgerError.unavailable("timed out after \(timeMax)")
        try await Deadline.within(timeMax, otherwise: tooLong) {
            guard let look = try await begin() else { return }
            var place = last(of: repo)
            repeat {
                place = try await look(place)
                try note(place, of: repo)
            } while place != nil
        }
    }
}
