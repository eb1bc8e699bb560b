// Defines the HTTP errors of the lock API.
package import HTTPTypes

/// A fault is answered with an HTTP error status and a sentence, unlike a `LockRefusal`, which is part of the protocol.
package struct LockFault: Error, Hashable, Sendable {
    package let status: HTTPResponse.Status
    package let words: String

    private init(_ status: HTTPResponse.Status, _ words: String) {
        self.status = status
        self.words = words
    }

    static func malformed(_ words: String) -> LockFault { LockFault(.badRequest, words) }
    static func unknown(_ words: String) -> LockFault { LockFault(.notFound, words) }
    static let tooLarge = LockFault(.contentTooLarge, "a request has at most \(LockCall.bodyBytesMax) bytes")

    /// A client whose renewal gets this status goes on, and retries.
    package static func unavailable(_ words: String) -> LockFault { LockFault(.serviceUnavailable, words) }
}
