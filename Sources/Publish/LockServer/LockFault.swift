// Why a request gets no answer of the protocol: a status of HTTP and a sentence.
package import HTTPTypes

package struct LockFault: Error, Hashable, Sendable {
    package let status: HTTPResponse.Status
    package let words: String

    private init(_ status: HTTPResponse.Status, _ words: String) { (self.status, self.words) = (status, words) }

    static func malformed(_ words: String) -> LockFault { LockFault(.badRequest, words) }
    static func unknown(_ words: String) -> LockFault { LockFault(.notFound, words) }
    static let tooLarge = LockFault(.contentTooLarge, "a request has at most \(LockCall.bodyBytesMax) bytes")

    /// Clients that renew go on after it, and ask again.
    package static func unavailable(_ words: String) -> LockFault { LockFault(.serviceUnavailable, words) }
}
