// What went wrong in a call to a BuildKit client.
import GRPC

package struct SessionError: Error, Equatable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }

    /// For what no working client does.
    static func protocolViolation(_ what: String) -> SessionError {
        SessionError("the client \(what), which BuildKit's session protocol does not allow. Update the client.")
    }

    static func overLimit(_ what: String) -> SessionError {
        SessionError("\(what). List what the build does not need in .dockerignore.")
    }

    /// Says what was being done when the client, or the connection to it, failed.
    static func explaining<Value>(_ action: String, _ body: () async throws -> Value) async throws -> Value {
        do { return try await body() } catch  where error is GRPCStatus || error is SessionError {
            try Task.checkCancellation()
            throw SessionError("can't \(action): \(error)")
        }
    }
}
