// Asks git for the branches and tags of `origin` and for the commits that they reach.
import FileTrees
import Linux
import SystemPackage

/// The reader may fetch objects into the clone, but it never changes one of the clone's references.
struct OriginReader {
    private static let tagBytesMax = 16 << 20
    private static let peeledSuffix = "^{}"

    let git: GitProgram
    let workTree: FilePath
    let commonDirectory: FilePath
    let objects: ObjectReader

    func history(fetches: Bool, unshallows: Bool) throws -> OriginHistory? {
        let tips = try fetches ? fetchOrigin(unshallows: unshallows) : localTips()
        // Without a fetch, a cut-off HEAD is the sign of a CI checkout that lacks origin's references.
        if try isStillShallow(), try isCutOff(Array(tips.values) + (fetches ? [] : ["HEAD"])) { return nil }
        let input = Self.lines(tips.values)
        let listed = try git.withoutFetching().run(
            ["rev-list", "--topo-order", "--parents", "--timestamp", "--stdin"], in: workTree, input: input)
        let commits = try Self.words(listed).map { words in
            guard words.count >= 2, let time = Int64(words[0]) else {
                throw GitError.unexpectedOutput(command: "rev-list", words.joined(separator: " "))
            }
            return (id: words[1], time: time, parents: Array(words.dropFirst(2)))
        }
        let times = Dictionary(commits.map { ($0.id, $0.time) }) { first, _ in first }
        let references = try tips.filter { !$0.key.hasSuffix(Self.peeledSuffix) }.compactMap {
            (path, object) -> OriginHistory.Reference? in
            let commit = tips[path + Self.peeledSuffix] ?? object
            guard let time = times[commit] else { return nil }
            let name = path.utf8.split(separator: UInt8(ascii: "/"), maxSplits: 2).last.map {
                String(decoding: $0, as: UTF8.self)
            }
            return OriginHistory.Reference(
                name: name ?? path, isTag: path.utf8.starts(with: "refs/tags/".utf8), commit: commit,
                time: try (commit == object ? nil : taggerTime(object)) ?? time)
        }
        return OriginHistory(references: references, commits: commits)
    }

    private func isStillShallow() throws -> Bool {
        try git.run(["rev-parse", "--is-shallow-repository"], in: workTree).starts(with: "true".utf8)
    }

    /// A clone stays shallow for good once origin drops one of its shallow commits, so only those that `tips` reach count.
    /// git lists them without the parents that their objects name.
    private func isCutOff(_ tips: [String]) throws -> Bool {
        let roots = try git.withoutFetching().run(
            ["rev-list", "--max-parents=0", "--stdin"], in: workTree, input: Self.lines(tips))
        return try Self.words(roots).joined().contains { root in
            guard let id = ObjectID(root) else { throw GitError.unexpectedOutput(command: "rev-list", root) }
            return try !objects.commit(id).parents.isEmpty
        }
    }

    /// Object IDs by `refs/heads/NAME`, `refs/tags/NAME` and `refs/tags/NAME^{}`.
    private func fetchOrigin(unshallows: Bool) throws -> [String: String] {
        guard let url = try GitConfig(git, in: workTree)["remote.origin.url"].map({ RemoteURL($0) }) else {
            throw GitError.fetchFailed(url: "origin", message: "the repository has no such remote")
        }
        let remote = try git.forRemotes(in: workTree)
        let tips = Self.tips(try remote.listRemote(["--heads", "--tags", "origin"], from: url, in: workTree))
        guard !tips.isEmpty else { return tips }
        try withFetchLock(commonDirectory) {
            let deepens = try unshallows && isStillShallow()
            let arguments = (deepens ? ["--unshallow"] : []) + ["--refmap=", "--stdin", "origin"]
            let wanted = tips.filter { !$0.key.hasSuffix(Self.peeledSuffix) }.values
            try remote.fetch(arguments, from: url, in: workTree, input: Self.lines(wanted))
        }
        return tips
    }

    private func localTips() throws -> [String: String] {
        let answer = try git.ask(["show-ref", "--dereference"], in: workTree)
        // 1: there is no reference.
        guard answer.status == .exited(0) || answer.status == .exited(1) else {
            throw git.failure(["show-ref"], answer, in: workTree)
        }
        let origin = "refs/remotes/origin/"
        var tips: [String: String] = [:]
        for (path, object) in Self.tips(answer.output) {
            if path.utf8.starts(with: "refs/tags/".utf8) {
                tips[path] = object
            } else if path.utf8.starts(with: origin.utf8), path != origin + "HEAD" {
                tips["refs/heads/" + String(decoding: path.utf8.dropFirst(origin.utf8.count), as: UTF8.self)] = object
            }
        }
        return tips
    }

    private func taggerTime(_ tag: String) throws -> Int64? {
        guard let id = ObjectID(tag) else { return nil }
        let bytes = try objects.object(id, type: "tag", limitBytes: Self.tagBytesMax)
        // The header is `object`, `type`, `tag`, and perhaps `tagger NAME <MAIL> SECONDS ZONE`.
        return Self.words(bytes).prefix(4).first { $0.first == "tagger" }?.dropLast().last.flatMap { Int64($0) }
    }

    private static func tips(_ listing: [UInt8]) -> [String: String] {
        Dictionary(words(listing).filter { $0.count == 2 }.map { ($0[1], $0[0]) }) { first, _ in first }
    }

    private static func lines(_ objects: some Sequence<String>) -> [UInt8] {
        Set(objects).sorted().flatMap { Array($0.utf8) + [UInt8(ascii: "\n")] }
    }

    private static func words(_ output: [UInt8]) -> [[String]] {
        output.split(separator: UInt8(ascii: "\n")).map { line in
            line.split { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\t") }.map {
                String(decoding: $0, as: UTF8.self)
            }
        }
    }
}
