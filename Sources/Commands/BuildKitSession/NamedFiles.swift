// Reads a few files of a client's directory into memory.
import FileTrees
import GRPC
import GoCompat

/// Gets the name of a link whose target was not sent, and whether that target lies outside the directory.
package typealias DeadLink = @Sendable (_ name: String, _ leaves: Bool) throws -> Void

enum NamedFiles {
    private static let linksMax = 40
    static let fileBytesMax = 64 << 20

    static func read(
        _ names: [String], in directory: String, over channel: any GRPCChannel,
        onDeadLink: @escaping DeadLink
    ) async throws
        -> [String: [UInt8]]
    {
        try await SyncRequest(directory: directory, paths: FollowPaths(names, as: .literal)).untilComplete { request in
            try await channel.call(FileReceiver.method, metadata: request.metadata) { stream in
                let receiver = try await FileReceiver(stream)
                let list = request.tree(of: receiver.list)
                let files =
                    request.paths.widened(for: list) == nil
                    ? try await read(names, of: list, receiver, onDeadLink) : [:]
                try await receiver.finish()
                return (list, files)
            }
        }
    }

    /// Whether the chain of links that begins at `name` has one that is absolute or leads above the directory.
    private static func leaves(_ name: String, in list: ListedTree) -> Bool {
        var path = name
        for _ in 0..<linksMax {
            guard let target = list.linkTarget(at: PathBytes(path.utf8)).map({ GoPath.text($0) }) else { return false }
            path = GoPath.clean(path + "/../" + target)
            if target.hasPrefix("/") || (path + "/").hasPrefix("../") { return true }
        }
        return false
    }

    private static func read(
        _ names: [String], of list: ListedTree, _ receiver: FileReceiver, _ onDeadLink: DeadLink
    ) async throws
        -> [String: [UInt8]]
    {
        var (ids, needs) = ([String: Int](), SourceNeeds(list))
        for name in names {
            guard let path = needs.add(path: name) else {
                throw SessionError("\(name) leads through too many symbolic links. Check them for a loop.")
            }
            guard let node = list.node(at: path) else {
                if list.linkTarget(at: PathBytes(name.utf8)) != nil { try onDeadLink(name, leaves(name, in: list)) }
                continue
            }
            guard case .file(let id) = node.kind else { throw SessionError("\(name) is not a regular file.") }
            ids[name] = id
        }
        var contents: [Int: [UInt8]] = [:]
        let wanted = Set(ids.values).filter { receiver.list.byteCounts[$0] > 0 }.sorted()
        try await receiver.receive(wanted, fileBytesMax: fileBytesMax) { contents[$0, default: []] += $1 }
        // fsutil sends a file that it can't open as an empty one, and an empty ignore file would exclude nothing.
        if let id = wanted.first(where: { contents[$0, default: []].isEmpty }) {
            let path = GoPath.text(receiver.list.nodes[id].path)
            throw SessionError("the client listed \(path) but sent none of its bytes. Make it readable for the client.")
        }
        return ids.mapValues { contents[$0, default: []] }
    }
}
