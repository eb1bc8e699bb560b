// Reads the gRPC messages of a body.
import HTTPMessages
import Synchronization

/// For one task at a time.
final class MessageReader: Sendable {
    private let body: Body
    private let deframer = Mutex(GRPCDeframer())

    init(_ body: Body) { self.body = body }

    /// Nil at the end. Throws `GRPCStatus` for bad framing, and what the body throws.
    func next() async throws -> [UInt8]? {
        while true {
            try Task.checkCancellation()
            if let message = try deframer.withLock({ try $0.next() }) { return message }
            guard let piece = try await body.next() else {
                try deframer.withLock { try $0.finish() }
                return nil
            }
            deframer.withLock { $0.append(piece) }
        }
    }
}
