// What one FileSync/DiffCopy call asks a client to list.
import FileTrees
import GRPC
import GoCompat

struct SyncRequest: Sendable {
    static let excludesBytesMax = 40 << 10

    let directory: String
    var paths: FollowPaths
    var ignore = IgnorePatterns()

    /// Equal for requests that get the same list. Bytes, because strings with different bytes can be equal.
    var identity: [[[UInt8]]] { [[directory], paths.values, ignore.texts].map { $0.map { Array($0.utf8) } } }

    var metadata: GRPCMetadata {
        GRPCMetadata(
            HeaderValue.entries("dir-name", [directory]) + HeaderValue.entries("followpaths", paths.values)
                + HeaderValue.entries("exclude-patterns", isIgnoreSent ? ignore.texts : []))
    }

    /// The client trims and parses the texts again, which changes those of lines such as `/!a` and `a /`.
    private var isIgnoreSent: Bool {
        HeaderValue.byteCount(of: ignore.texts) <= Self.excludesBytesMax
            && (try? IgnorePatterns(flags: ignore.texts)) == ignore
    }

    /// Without ignored files, which are then never asked for.
    func tree(of list: FileList) -> ListedTree {
        ListedTree(isIgnoreSent ? list.nodes : list.nodes.filter { $0.kind == .directory || !ignore.matches($0.path) })
    }

    /// Calls `attempt` with ever wider paths until the list that it returns is complete.
    func untilComplete<Value>(_ attempt: (SyncRequest) async throws -> (ListedTree, Value)) async throws -> Value {
        var request = self
        while true {
            do {
                let (list, value) = try await attempt(request)
                guard let wider = request.paths.widened(for: list) else { return value }
                request.paths = wider
            } catch  where !request.paths.values.isEmpty && Self.isOfPattern(error) {
                // The target of a symlink is no valid pattern.
                request.paths = request.paths.whole
            }
        }
    }

    /// fsutil's filter.go gives such errors no code.
    private static func isOfPattern(_ error: any Error) -> Bool {
        "\(error)".utf8.firstRange(of: "includepatterns".utf8) != nil
    }
}
