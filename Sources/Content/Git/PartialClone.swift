// The blobs that a partial clone lacks, fetched in one request; `cat-file` would make one for each.
import FileTrees
import GoCompat
import Linux
import Synchronization
import SystemPackage

final class PartialClone: Sendable {
    /// Bytes of a file that holds the path of a git directory.
    private static let pathFileMax = 8_192

    private struct State {
        var isPartial: Bool?
        var present: Set<ObjectID> = []
    }

    private let git: GitProgram
    private let repository: FilePath
    private let gitDirectory: FilePath?
    private let state = Mutex(State())

    /// - Parameter gitDirectory: the one with the objects; nil when `.git` in `repository` is it, or names it.
    init(_ git: GitProgram, repository: FilePath, gitDirectory: FilePath?) {
        self.git = git
        self.repository = repository
        self.gitDirectory = gitDirectory
    }

    /// Starts no process in a full clone, or for a single blob.
    func prefetch(_ blobs: @autoclosure () -> [ObjectID]) throws {
        guard git.mayFetch else { return }
        try state.withLock { state in
            let isPartial = state.isPartial ?? hasPromisorPack()
            state.isPartial = isPartial
            guard isPartial else { return }
            let unknown = Set(blobs()).subtracting(state.present)
            guard unknown.count > 1 else { return }
            let missing = try unknown.subtracting(present(among: unknown))
            if !missing.isEmpty { try fetch(missing) }
            state.present.formUnion(unknown)
        }
    }

    /// Git marks each pack that came from a promisor remote (partial-clone in git's technical documentation).
    private func hasPromisorPack() -> Bool {
        let packs = (gitDirectory ?? linkedGitDirectory()).appending("objects/pack")
        return (try? DiskDirectory(packs).names())?.contains { GoPath.text($0).hasSuffix(".promisor") } ?? false
    }

    private func linkedGitDirectory() -> FilePath {
        guard let bytes = try? DiskDirectory(repository).bytes(of: Array(".git".utf8), limitBytes: Self.pathFileMax),
            bytes.starts(with: "gitdir: ".utf8)
        else { return repository.appending(".git") }
        return repository.pushing(FilePath(GoPath.text(bytes.dropFirst(8).prefix { $0 != UInt8(ascii: "\n") })))
    }

    /// With `--missing`, git fetches nothing.
    private func present(among ids: Set<ObjectID>) throws -> [ObjectID] {
        let arguments = [
            "rev-list", "--objects", "--no-object-names", "--ignore-missing", "--missing=allow-any", "--stdin",
        ]
        return try git.run(arguments, in: repository, input: Self.lines(ids))
            .split(separator: UInt8(ascii: "\n")).compactMap { ObjectID(hex: $0) }
    }

    /// From the first promisor remote that has them.
    private func fetch(_ ids: Set<ObjectID>) throws {
        let config = try GitConfig(git, in: repository)
        let named = config.subsections(of: "remote", where: "promisor") { !["false", "no", "off", "0"].contains($0) }
        let remotes = named + [config["extensions.partialclone"]].compactMap { $0 }.filter { !named.contains($0) }
        // Negotiation would tell the server that the commits are here, and with them their blobs.
        let git = try git.forRemotes(in: repository, config: [("fetch.negotiationAlgorithm", "noop")])
        for (index, remote) in remotes.enumerated() {
            let url = RemoteURL(config["remote.\(remote).url"] ?? remote)
            do {
                let arguments = ["--filter=blob:none", "--stdin", "--", remote]
                return try git.fetch(arguments, from: url, in: repository, input: Self.lines(ids))
            } catch {
                if index == remotes.count - 1 { throw error }
            }
        }
    }

    private static func lines(_ ids: Set<ObjectID>) -> [UInt8] { ids.flatMap { $0.hex.utf8 + [UInt8(ascii: "\n")] } }
}
