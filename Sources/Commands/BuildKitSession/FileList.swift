// Checks the entries that a client lists for a directory, one by one.
package import FileTrees
import GoCompat

package struct FileList: Sendable {
    struct Limits: Sendable {
        var entries = 5_000_000
        /// Of all paths and link targets together.
        var nameBytes = 1 << 30
        var pathBytes = 32 << 10
        var depth = FileTree.depthMax
        /// PATH_MAX without the final zero byte.
        var targetBytes = 4_095
    }

    private let limits: Limits
    /// An entry's place is its id in the transfer.
    package private(set) var nodes: [ListedTree.Node] = []
    /// As listed, by id.
    private(set) var byteCounts: [Int] = []
    /// The places of the directories that lead to the last entry, and of that entry if it is one.
    private var open: [Int] = []
    private var nameBytes = 0

    package init() { limits = Limits() }

    init(limits: Limits) { self.limits = limits }

    package mutating func add(_ stat: FileStat) throws(SessionError) {
        try checkSizes(stat)
        let elements = stat.path.split(separator: GoPath.slash, omittingEmptySubsequences: false)
        guard !stat.path.contains(0), !elements.contains(where: Self.isNoName) else {
            throw Self.invalid(stat, "with a path that is not clean and relative")
        }
        guard elements.count <= limits.depth else {
            throw .overLimit("\(Self.shown(stat)) is nested more than \(limits.depth) levels deep")
        }
        guard nodes.last.map({ ListedTree.precedes($0.path, stat.path) }) ?? true else {
            throw Self.invalid(stat, "twice or out of order")
        }
        let parentCount = elements.count - 1
        let parent = stat.path[..<(stat.path.lastIndex(of: GoPath.slash) ?? 0)]
        guard parentCount == 0 || (parentCount <= open.count && nodes[open[parentCount - 1]].path[...] == parent) else {
            throw Self.invalid(stat, "without a directory that holds it")
        }
        let kind = try kind(of: stat)
        open.removeLast(open.count - parentCount)
        if kind == .directory { open.append(nodes.count) }
        nameBytes += stat.path.count + stat.link.count
        byteCounts.append(stat.mode.type.isEmpty ? Int(stat.byteCount) : 0)
        nodes.append(
            ListedTree.Node(
                path: stat.path, kind: kind, permissions: stat.mode.permissions,
                modifiedNanoseconds: stat.modifiedNanoseconds))
    }

    private func checkSizes(_ stat: FileStat) throws(SessionError) {
        guard nodes.count < limits.entries else { throw .overLimit("it has more than \(limits.entries) entries") }
        guard stat.path.count <= limits.pathBytes else {
            throw .overLimit("the path \(Self.shown(stat)) has more than \(limits.pathBytes) bytes")
        }
        guard nameBytes + stat.path.count + stat.link.count <= limits.nameBytes else {
            throw .overLimit("its paths have more than \(limits.nameBytes) bytes in all")
        }
        guard stat.byteCount >= 0 else { throw Self.invalid(stat, "with a negative size") }
    }

    private func kind(of stat: FileStat) throws(SessionError) -> ListedTree.Node.Kind {
        switch stat.mode.type {
        // Windows marks reparse points as irregular, too.
        case .directory, [.directory, .irregular]: return .directory
        case .symlink:
            guard (1...limits.targetBytes).contains(stat.link.count), !stat.link.contains(0) else {
                throw Self.invalid(stat, "with a target that is empty, too long or has a zero byte")
            }
            return .link(target: stat.link)
        case .socket: return .file(id: nodes.count)
        case []:
            if stat.link.isEmpty { return .file(id: nodes.count) }
            guard let place = ListedTree.place(of: stat.link, in: nodes), case .file(let id) = nodes[place].kind else {
                throw Self.invalid(stat, "as a hard link to no earlier file")
            }
            return .file(id: id)
        case .fifo: return .fifo
        case .device: return .device("block device")
        case [.device, .characterDevice]: return .device("character device")
        default: return .device("special file")
        }
    }

    private static func isNoName(_ element: ArraySlice<UInt8>) -> Bool {
        element.count <= 2 && element.allSatisfy { $0 == UInt8(ascii: ".") }
    }

    private static func shown(_ stat: FileStat) -> String { GoPath.text(stat.path.prefix(256)).debugDescription }

    private static func invalid(_ stat: FileStat, _ how: String) -> SessionError {
        .protocolViolation("listed \(shown(stat)) \(how)")
    }
}
