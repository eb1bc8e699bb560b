// One stream of a record on a disk: a node's replica, or the client's original.
import MeshProtocol
import SystemPackage

// Safety: the buffer is borrowed for one call.

struct StreamFile {
    let path: FilePath

    func write(_ bytes: some Sequence<UInt8>, at offset: Int) throws {
        let file = try FileDescriptor.open(
            path, .writeOnly, options: [.create, .closeOnExec], permissions: .ownerReadWrite)
        _ = try file.closeAfter { try file.writeAll(toAbsoluteOffset: Int64(offset), bytes) }
    }

    /// At most one chunk.
    func read(from offset: Int, to end: Int) throws -> [UInt8] {
        guard offset < end else { return [] }
        var bytes = [UInt8](repeating: 0, count: min(end - offset, RecordChunk.bytesMax))
        let file = try FileDescriptor.open(path, .readOnly, options: .closeOnExec)
        defer { try? file.close() }
        let count = try unsafe bytes.withUnsafeMutableBytes {
            try unsafe file.read(fromAbsoluteOffset: Int64(offset), into: $0)
        }
        bytes.removeLast(bytes.count - count)
        return bytes
    }
}

/// The client keeps a whole stream, for the node that replaces a lost replica. Only a long one reaches its disk.
struct StreamSpool {
    private let file: StreamFile
    private var fileBytes = 0
    private var tail: [UInt8] = []
    private var isDiskUsable = true

    init(at path: FilePath) { file = StreamFile(path: path) }

    var count: Int { fileBytes + tail.count }

    mutating func append(_ bytes: [UInt8]) {
        tail += bytes
        guard tail.count >= RecordChunk.bytesMax, isDiskUsable else { return }
        do { try file.write(tail, at: fileBytes) } catch { return isDiskUsable = false }
        fileBytes += tail.count
        tail.removeAll(keepingCapacity: true)
    }

    func read(from offset: Int) throws -> [UInt8] {
        guard offset >= fileBytes else { return try file.read(from: offset, to: fileBytes) }
        return Array(tail.dropFirst(offset - fileBytes).prefix(RecordChunk.bytesMax))
    }
}
