// The `followpaths` with which a client lists all that some sources can select.
import FileTrees
import GoCompat

/// The client makes patterns of these paths and of the targets of the symlinks on their way, and that loses files: it
/// follows a link only for the first path through it, resolves `..` by text, and reads `[` or `!` in a target as syntax
/// (fsutil's followlinks.go). So each list is checked with `widened`, and asked for again until nothing can be missing.
struct FollowPaths: Sendable {
    enum Reading: Sendable {
        /// In each way that `ContextSelection` reads a source.
        case sources
        case literal
    }

    /// With `SyncRequest.excludesBytesMax` below the 64 KiB of headers that nghttp2 sends.
    static let bytesMax = 16 << 10
    /// Lists that are asked for before the whole directory is.
    private static let roundsMax = 4
    /// Elements of one pattern; a longer one is cut, and then matches more.
    private static let depthMax = 32

    private let sources: [String]
    private let reading: Reading
    /// Elements of patterns. The empty one is the whole directory.
    private var asked: Set<[PathBytes]> = []
    private var round = 1

    init(_ sources: [String], as reading: Reading) {
        self.sources = sources
        self.reading = reading
        // Without any path the client would list everything.
        add(sources.isEmpty ? [[PathBytes(".dockerignore".utf8)]] : missing(in: nil))
    }

    /// Sorted; empty for the whole directory.
    var values: [String] {
        if asked.contains([]) { return [] }
        return asked.filter { !covers($0.dropLast()) }.map(GoPath.joined)
            .sorted { $0.lexicographicallyPrecedes($1) }.map(GoPath.text)
    }

    var whole: FollowPaths {
        var whole = self
        whole.asked = [[]]
        return whole
    }

    /// Nil when `list`, the answer to `values`, has all that the sources can select.
    func widened(for list: ListedTree) -> FollowPaths? {
        if asked.contains([]) { return nil }
        let missing = missing(in: list)
        if missing.isEmpty { return nil }
        guard round < Self.roundsMax else { return whole }
        var next = self
        next.round += 1
        next.add(missing)
        return next
    }

    private func missing(in list: ListedTree?) -> [[PathBytes]] {
        var needs = SourceNeeds(list)
        for source in sources {
            // Each wildcard reads the list. The whole directory is never too little, and a cancelled task asks for nothing.
            if Task.isCancelled { return [[]] }
            if reading == .literal { needs.add(path: source) } else { needs.add(source: source) }
        }
        return needs.patterns.map { Array($0.prefix(Self.depthMax).prefix(while: Self.isSafe)) }.filter {
            !covers($0[...])
        }
    }

    private func covers(_ pattern: ArraySlice<PathBytes>) -> Bool {
        (0...pattern.count).contains { asked.contains(Array(pattern.prefix($0))) }
    }

    private mutating func add(_ patterns: [[PathBytes]]) {
        asked.formUnion(patterns)
        while HeaderValue.byteCount(of: values) > Self.bytesMax {
            let depth = (asked.map(\.count).max() ?? 0) * 3 / 4
            asked = Set(asked.map { Array($0.prefix(depth)) })
        }
    }

    /// Whether, as an element of the client's pattern on any system, it matches itself and all that it does as a glob.
    private static func isSafe(_ element: PathBytes) -> Bool {
        let scalars = GoPath.text(element).unicodeScalars
        guard scalars.first != " ", scalars.last != " ", element != PathBytes("..".utf8),
            element.firstRange(of: "**".utf8) == nil
        else { return false }
        return scalars.allSatisfy { scalar in
            guard scalar.isASCII else { return scalar != "\u{FFFD}" && !scalar.properties.isWhitespace }
            return scalar.properties.isAlphabetic || "0123456789*? ._-+@#%&,=~".unicodeScalars.contains(scalar)
        }
    }
}
