// Fetches the build contexts of one session: each request once, and of its files only those that it has not sent yet.
import FileTrees
import GRPC
import Synchronization
import SystemPackage
import Tasks

final class ContextTransfers: Sendable {
    private struct Answer: Sendable {
        let tree: PackedTree
        /// False where the list was too narrow for the one who asked.
        let hasContents: Bool
    }

    /// Answers that a session remembers; each holds a list and keeps its packs.
    private static let answersMax = 256
    /// Between two reports of progress.
    private static let progressBytes = 256 << 10

    private let channel: any GRPCChannel
    private let storage: any PackStorage
    private let received = ReceivedFiles()
    /// Targets that want the same files fetch them one after the other.
    private let turns = SingleFlight<ReceivedFiles.DirectoryName>()
    private let flights = SingleFlight<[[[UInt8]]]>()
    private let answers = Mutex<[[[[UInt8]]]: Answer]>([:])

    init(_ channel: any GRPCChannel, storage: any PackStorage) {
        self.channel = channel
        self.storage = storage
    }

    func tree(_ request: SyncRequest, progress: (Int64) -> Void) async throws -> PackedTree {
        try await request.untilComplete { request in
            let identity = request.identity
            let tree = try await flights.run(identity) {
                if let known = answers.withLock({ $0[identity] }),
                    known.hasContents || request.paths.widened(for: known.tree.list) != nil
                {
                    return known.tree
                }
                let answer = try await transfer(request, progress)
                answers.withLock { if $0.count < Self.answersMax { $0[identity] = answer } }
                return answer.tree
            }
            return (tree.list, tree)
        }
    }

    private func transfer(_ request: SyncRequest, _ progress: (Int64) -> Void) async throws -> Answer {
        let key = Array(request.directory.utf8)
        return try await channel.call(FileReceiver.method, metadata: request.metadata) { stream in
            let receiver = try await FileReceiver(stream)
            let list = request.tree(of: receiver.list)
            let isComplete = request.paths.widened(for: list) == nil
            let tree =
                isComplete ? try await filled(list, from: receiver, key, progress) : PackedTree(list, contents: [:])
            try await receiver.finish()
            return Answer(tree: tree, hasContents: isComplete)
        }
    }

    private func filled(
        _ list: ListedTree, from receiver: FileReceiver, _ key: ReceivedFiles.DirectoryName,
        _ progress: (Int64) -> Void
    ) async throws -> PackedTree {
        var contents = [Int: PackedTree.Content]()
        var wanted = Set<Int>()
        for node in list.nodes {
            guard case .file(let id) = node.kind else { continue }
            if receiver.list.byteCounts[id] == 0 { contents[id] = .empty } else { wanted.insert(id) }
        }
        var pins: [any Sendable] = []
        func uncached(_ ids: [Int]) -> [Int] {
            let cached = received.files(ids.map(receiver.list.stamp), of: key)
            pins = cached.pins
            for (id, file) in zip(ids, cached.files) {
                contents[id] = file.map { .packed($0) }
            }
            return ids.filter { contents[$0] == nil }
        }
        let missing = uncached(wanted.sorted())
        if missing.isEmpty { return PackedTree(list, contents: contents, pins: pins) }
        try await turns.run(key) {
            // The transfer before this one may have brought them.
            let ids = uncached(missing)
            if ids.isEmpty { return }
            // The sizes are the client's claims.
            let byteCount = ids.reduce(0) { $0 + min(receiver.list.byteCounts[$1], FileReceiver.bytesMax) }
            let path = await storage.newPath(for: byteCount)
            let pin = try storage.pin([path])
            pins.append(pin)
            let files = try await fetch(ids, from: receiver, into: path) { progress(Int64($0)) }
            received.keep(files.map { (receiver.list.stamp($0.id), $0.file) }, of: key, pin: pin)
            for (id, file) in files { contents[id] = .packed(file) }
        }
        return PackedTree(list, contents: contents, pins: pins)
    }

    /// Leaves out a file that came without bytes: that is how fsutil sends one that it can't open.
    private func fetch(
        _ ids: [Int], from receiver: FileReceiver, into path: FilePath, _ progress: (Int) -> Void
    ) async throws -> [(id: Int, file: PackedFile)] {
        let writer = try PackWriter(creating: path)
        var files = [(id: Int, file: PackedFile)]()
        var reported = 0
        try await receiver.receive(ids) { id, bytes in
            guard bytes.isEmpty else {
                try writer.append(bytes, to: id)
                guard writer.byteCount - reported >= Self.progressBytes else { return }
                reported = writer.byteCount
                return progress(reported)
            }
            if let file = writer.end(id) { files.append((id, file)) }
        }
        try writer.flush()
        progress(writer.byteCount)
        return files
    }
}

extension FileList {
    fileprivate func stamp(_ id: Int) -> ReceivedFiles.Stamp {
        ReceivedFiles.Stamp(
            path: nodes[id].path, byteCount: byteCounts[id], modifiedNanoseconds: nodes[id].modifiedNanoseconds,
            permissions: nodes[id].permissions)
    }
}
