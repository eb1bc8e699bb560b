// The sending side of a FileSend/DiffCopy call that puts a directory on the client's disk.
import FileTrees
import GRPC
import Glibc
import GoCompat
import Linux
import SystemPackage

/// No link is followed below the root. Sockets are left out.
struct DirectorySender: Sendable {
    private let root: Handle
    private let stats: [FileStat]

    init(_ directory: FilePath) throws {
        root = try Kernel.open(FileName(directory.string), flags: O_RDONLY | O_DIRECTORY)
        var stats = [FileStat]()
        var ahead = try Self.stats(in: [], below: root)
        var firstNames: [FileStatus.Identity: PathBytes] = [:]
        while case (var stat, let status)? = ahead.popLast() {
            try Task.checkCancellation()
            if status.kind == .regular, status.linkCount > 1 {
                // A hard link names the earliest entry of its file, and has no bytes.
                stat.link = firstNames[status.identity] ?? []
                if stat.link.isEmpty { firstNames[status.identity] = stat.path } else { stat.byteCount = 0 }
            }
            stats.append(stat)
            if stat.mode.type == .directory { ahead += try Self.stats(in: stat.path, below: root) }
            guard stats.count + ahead.count <= FileList.Limits().entries else {
                throw FileTreeError.tooManyFiles(limit: FileList.Limits().entries)
            }
        }
        self.stats = stats
    }

    /// Requests are read while the list and the data are sent, since the client stops reading when it can't write.
    func send(over stream: any GRPCClientStream) async throws {
        // Each file is asked for once.
        let (requests, queue) = AsyncStream.makeStream(of: Int.self, bufferingPolicy: .unbounded)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await answer(requests, over: stream) }
            group.addTask {
                var asked: Set<Int> = []
                while case let packet = try await stream.nextPacket(), packet.kind != .finish {
                    guard packet.kind == .request, packet.id < stats.count, stats[packet.id].mode.type.isEmpty,
                        asked.insert(packet.id).inserted
                    else { throw SessionError.protocolViolation("asked for a file twice, or for what is no file") }
                    queue.yield(packet.id)
                }
                queue.finish()
                try await stream.awaitEnd()
            }
            while try await group.next() != nil {}
        }
    }

    /// Returns early where sending fails: receiving tells why.
    private func answer(_ requests: AsyncStream<Int>, over stream: any GRPCClientStream) async throws {
        func sent(_ packet: Packet) async -> Bool { (try? await stream.send(packet.encoded)) != nil }
        for stat in stats { guard await sent(Packet(.stat, stat: stat)) else { return } }
        guard await sent(Packet(.stat)) else { return }
        for await id in requests {
            let flags = O_RDONLY | O_NOFOLLOW | O_NONBLOCK
            let file = try Kernel.open(FileName(bytes: stats[id].path), at: root, flags: flags, .beneath)
            // One byte more than is listed, so that small files need no large buffer and empty ones are read, too.
            let count = min(Kernel.chunkBytes, Int(stats[id].byteCount) + 1)
            while true {
                let piece = try Kernel.readChunk(file, count: count)
                guard await sent(Packet(.data, id: id, data: piece)) else { return }
                if piece.isEmpty { break }
            }
        }
        try Task.checkCancellation()
        if await sent(Packet(.finish)) { stream.finishSending() }
    }

    /// The last name first.
    private static func stats(in path: PathBytes, below root: Handle) throws -> [(FileStat, FileStatus)] {
        let name = path.isEmpty ? FileName.itself : try FileName(bytes: path)
        let directory = try Kernel.open(name, at: root, flags: O_RDONLY | O_DIRECTORY | O_NOFOLLOW, .beneath)
        return try Kernel.names(in: directory).sorted { $1.content.lexicographicallyPrecedes($0.content) }.compactMap {
            guard let status = try Kernel.status($0, at: directory), status.kind != .socket else { return nil }
            var stat = FileStat(status)
            stat.path = path.isEmpty ? $0.content : path + [GoPath.slash] + $0.content
            if status.kind == .symbolicLink { stat.link = try Kernel.linkTarget($0, at: directory) }
            return (stat, status)
        }
    }
}

extension FileStat {
    /// Unix nanoseconds fit into 64 bits up to this second, in the year 2262.
    private static let secondsMax: Int64 = 9_223_372_035

    /// Without path and target.
    init(_ status: FileStatus) {
        self.init()
        let type: GoFileMode =
            switch status.kind {
            case .regular, .socket: []
            case .directory: .directory
            case .symbolicLink: .symlink
            case .fifo: .fifo
            case .block: .device
            case .character: [.device, .characterDevice]
            }
        mode = type.with(permissions: status.permissions)
        byteCount = status.kind == .directory ? 0 : status.size
        let seconds = min(max(status.modified.seconds, -Self.secondsMax), Self.secondsMax)
        modifiedNanoseconds = seconds * 1_000_000_000 + status.modified.nanoseconds
        deviceMajor = Int64(status.device.major)
        deviceMinor = Int64(status.device.minor)
    }
}
