// Reads and writes blobs in a client's OCI layouts, which it serves by containerd's content API.
import GRPC

package struct ClientLayouts: Sendable {
    private enum Action: Int64 { case write = 1, commit }

    /// `ReadContentResponse`
    private struct Piece: ProtoMessage {
        var data: [UInt8] = []

        mutating func take(_ field: ProtoField) throws(MalformedMessage) {
            if field.tag == 2 { data = try field.data() }
        }
    }

    let channel: any GRPCChannel

    private static let service = "/containerd.services.content.v1.Content/"
    /// Below gRPC's default limit for a message, which is 4 MiB.
    private static let pieceBytes = 1 << 20

    /// - Parameter store: `oci:NAME` for the layout of a build context, or `local:PATH` for a cache.
    package func read(_ digest: String, in store: String, _ take: ([UInt8]) throws -> Void) async throws {
        try await SessionError.explaining("read the blob \(digest) from the client") {
            try await channel.call(Self.service + "Read", metadata: Self.metadata(store)) { stream in
                try await stream.send(ProtoWriter.message { $0.text(1, digest) })
                stream.finishSending()
                while let piece = try await stream.next(Piece.self) { try take(piece.data) }
            }
        }
    }

    /// Adds a blob to a layout, by default the output's. The client verifies it, and writes index.json itself.
    package func write(
        _ digest: String, size: Int64, in store: String = "export",
        read: @escaping @Sendable (_ offset: Int64, _ count: Int) async throws -> [UInt8]
    ) async throws {
        // The client locks a ref while it is written, and targets of one bake may write the same blob.
        let ref = "weft-\(UInt64.random(in: .min ... .max))"
        @Sendable func request(_ action: Action, at offset: Int64, _ data: [UInt8] = []) -> [UInt8] {
            ProtoWriter.message { fields in
                fields.number(1, action.rawValue)
                fields.text(2, ref)
                fields.number(3, size)
                fields.text(4, digest)
                fields.number(5, offset)
                fields.data(6, data)
            }
        }
        // Where sending fails, receiving tells why.
        @Sendable func send(over stream: any GRPCClientStream) async throws {
            var offset: Int64 = 0
            while case let piece = try await read(offset, Self.pieceBytes), !piece.isEmpty {
                guard (try? await stream.send(request(.write, at: offset, piece))) != nil else { return }
                offset += Int64(piece.count)
            }
            if (try? await stream.send(request(.commit, at: offset))) != nil { stream.finishSending() }
        }
        try await SessionError.explaining("send the blob \(digest) to the client") {
            do {
                try await channel.call(Self.service + "Write", metadata: Self.metadata(store)) { stream in
                    // The first answer says whether the client lacks the blob.
                    try await stream.send(request(.write, at: 0))
                    _ = try await stream.receive()
                    try await withThrowingTaskGroup(of: Void.self) { group in
                        group.addTask { try await send(over: stream) }
                        // Each piece is answered, and the client stops reading when it can't write.
                        group.addTask { while try await stream.receive() != nil {} }
                        while try await group.next() != nil {}
                    }
                }
            } catch let status as GRPCStatus where status.code == .alreadyExists {
                // The layout has the blob.
            }
        }
    }

    private static func metadata(_ store: String) throws -> GRPCMetadata {
        guard HeaderValue.isPlain(store) else { throw SessionError("its layout's id must be printable ASCII.") }
        return GRPCMetadata([("buildkit-attachable-store-id", store)])
    }
}
