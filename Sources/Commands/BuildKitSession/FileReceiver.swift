// The receiving side of one FileSync/DiffCopy call: the list, the files that are asked for, the end.
import FileTrees
import GRPC
import GoCompat

struct FileReceiver {
    static let method = "/moby.filesync.v1.FileSync/DiffCopy"
    /// Of one transfer, and so of one file.
    static let bytesMax = 256 << 30
    /// Files that are begun and not ended; fsutil sends four at a time.
    static let openFilesMax = 1_024
    /// Changes from one unfinished file to another, each of which costs memory.
    private static let switchesMax = 16 << 20

    let list: FileList
    private let stream: any GRPCClientStream

    /// Reads the list.
    init(_ stream: any GRPCClientStream) async throws {
        var list = FileList()
        while true {
            let packet = try await stream.nextPacket()
            guard packet.kind == .stat else { throw SessionError.protocolViolation("did not end its list of files") }
            guard let stat = packet.stat else { break }
            try list.add(stat)
        }
        self.list = list
        self.stream = stream
    }

    /// - Parameters:
    ///   - ids: of regular files, each once.
    ///   - take: gets the pieces of each file, and an empty one at its end.
    func receive(_ ids: [Int], fileBytesMax: Int = bytesMax, _ take: (Int, [UInt8]) throws -> Void) async throws {
        var total = 0
        for id in ids {
            try check(list.byteCounts[id], of: id, fileBytesMax, total: &total, adding: list.byteCounts[id])
        }
        // The client reads no further request while its data waits.
        try await withThrowingTaskGroup(of: Void.self) { [stream] group in
            // Where sending fails, receiving tells why.
            group.addTask { for id in ids { try await stream.send(Packet(.request, id: id).encoded) } }
            try await receiveData(of: Set(ids), fileBytesMax, take)
            try await group.waitForAll()
        }
    }

    func finish() async throws {
        // Where sending fails, receiving tells why.
        try? await stream.send(Packet(.finish).encoded)
        guard try await stream.nextPacket().kind == .finish else {
            throw SessionError.protocolViolation("sent more than was asked for")
        }
        stream.finishSending()
        try await stream.awaitEnd()
    }

    private func receiveData(of ids: Set<Int>, _ fileBytesMax: Int, _ take: (Int, [UInt8]) throws -> Void) async throws
    {
        var awaited = ids
        var open = [Int: Int]()
        var total = 0
        var switches = 0
        var last = 0
        while !awaited.isEmpty {
            let packet = try await stream.nextPacket()
            guard packet.kind == .data, awaited.contains(packet.id) else {
                throw SessionError.protocolViolation("sent something other than the files that were asked for")
            }
            if packet.data.isEmpty {
                awaited.remove(packet.id)
                open[packet.id] = nil
            } else {
                if packet.id != last, open[packet.id] != nil { switches += 1 }
                let byteCount = open[packet.id, default: 0] + packet.data.count
                open[packet.id] = byteCount
                last = packet.id
                try check(byteCount, of: packet.id, fileBytesMax, total: &total, adding: packet.data.count)
                guard open.count <= Self.openFilesMax, switches <= Self.switchesMax else {
                    throw SessionError.protocolViolation("mixed the pieces of too many files")
                }
            }
            try take(packet.id, packet.data)
        }
    }

    private func check(_ byteCount: Int, of id: Int, _ limit: Int, total: inout Int, adding more: Int) throws {
        guard byteCount <= limit else {
            let path = GoPath.text(list.nodes[id].path)
            throw SessionError("\(path) has more than \(limit) bytes. Check that it is the intended file.")
        }
        total += more
        guard total <= Self.bytesMax else { throw SessionError.overLimit("it has more than \(Self.bytesMax) bytes") }
    }
}
