// A gRPC client whose HTTP/2 connection runs inside the messages of another call, as in BuildKit's `Control.Session`.
import HTTPMessages
import Tasks
import Transport

package final class GRPCTunnel: GRPCChannel {
    /// With its field's key and length, a message fits the 32 KiB buffer of BuildKit's grpchijack.
    private static let pieceBytesMax = (32 << 10) - 4
    /// Until the peer's SETTINGS.
    private static let handshakeTimeMax = Duration.seconds(60)

    private let connection: PeerConnection
    private let end: SharedAnswer<Void>

    private init(_ connection: PeerConnection, _ end: SharedAnswer<Void>) {
        self.connection = connection
        self.end = end
    }

    /// The tunnel is the only user of `stream`, and is closed when `body` ends. `body` goes on when the peer leaves.
    /// - Throws: `GRPCStatus(.unavailable)` without calling `body` when the peer does not begin HTTP/2.
    package static func run<Value>(
        over stream: any GRPCStream, _ body: (GRPCTunnel) async throws -> Value
    ) async throws -> Value {
        var limits = LinkLimits.grpc
        // grpc-go's servers answer PINGs with GOAWAY too_many_pings. The outer connection finds a silent peer.
        limits.silenceTimeMax = nil
        let end = SharedAnswer<Void>()
        return try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            let connection: PeerConnection
            do {
                connection = try await .tunnel(tls: nil, deadline: handshakeTimeMax, limits: limits) { outgoing in
                    let incoming = Body()
                    group.addTask { end.give(await send(outgoing, to: stream)) }
                    group.addTask {
                        await receive(incoming, from: stream)
                        // A peer that has closed its direction gets no GOAWAY, which BuildKit's client would misread.
                        outgoing.abandon()
                        end.give(())
                    }
                    return incoming
                }
            } catch let failure as TransportFailure {
                throw GRPCStatus(.unavailable, "the peer did not begin HTTP/2 in its session: \(failure)")
            }
            defer { connection.close() }
            return try await body(GRPCTunnel(connection, end))
        }
    }

    /// Throws `GRPCStatus(.unavailable)` from the stream's `send` and `receive` once the peer has gone.
    package func call<Value>(
        _ method: String, metadata: GRPCMetadata, _ body: (any GRPCClientStream) async throws -> Value
    ) async throws -> Value {
        try await ClientCall.run(method, metadata: metadata, on: connection, body)
    }

    /// Returns when the peer has gone, or the task is cancelled.
    package func ended() async { try? await end.value() }

    // MARK: Carrying

    /// Any end of either direction closes the connection, which fails its calls.
    static func send(_ outgoing: Body, to stream: any GRPCStream) async {
        defer { outgoing.abandon() }
        while let piece = try? await outgoing.next() {
            for start in stride(from: 0, to: piece.count, by: pieceBytesMax) {
                let message = ProtoWriter.message { $0.data(1, present: piece[start...].prefix(pieceBytesMax)) }
                do { try await stream.send(message) } catch { return }
            }
        }
    }

    static func receive(_ incoming: Body, from stream: any GRPCStream) async {
        defer { incoming.finish() }
        while let bytes = try? await stream.receive(), let message = BytesMessage(bytes[...]) {
            do { try await incoming.write(message.data) } catch { return }
        }
    }
}
