// Moves one file to or from a client as a stream of `BytesMessage`.
import GRPC
import Linux
import SystemPackage

enum ByteStreams {
    /// Returns when the client has closed what it writes to.
    static func send(_ path: FilePath, over stream: any GRPCClientStream) async throws {
        let file = try Handle.open(path: path.string)
        while case let piece = try Kernel.readChunk(file), !piece.isEmpty {
            do { try await stream.send(BytesMessage(data: piece).encoded) } catch {
                // The client's own failure says more.
                try await stream.awaitEnd()
                throw error
            }
        }
        stream.finishSending()
        try await stream.awaitEnd()
    }

    /// Leaves no file when it fails.
    static func receive(_ path: FilePath, from stream: any GRPCClientStream) async throws {
        stream.finishSending()
        let descriptor = try FileDescriptor.open(
            path, .writeOnly, options: [.create, .truncate, .closeOnExec], permissions: .ownerReadWrite)
        let file = Handle(owning: descriptor.rawValue)
        do {
            var byteCount = 0
            while let message = try await stream.next(BytesMessage.self) {
                byteCount += message.data.count
                guard byteCount <= FileReceiver.bytesMax else {
                    throw SessionError("it has more than \(FileReceiver.bytesMax) bytes. Send a smaller one.")
                }
                try Kernel.writeAll(message.data, to: file)
            }
        } catch {
            try? Kernel.remove(FileName(path.string), at: Kernel.workingDirectory)
            throw error
        }
    }
}
