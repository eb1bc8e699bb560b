// The head of an HTTP response, and its body as it arrives.
import HTTPMessages
package import HTTPTypes

package struct ClientResponse: Sendable {
    package let status: Int
    package let headers: HTTPFields
    package let body: ResponseBody
}

/// For one reader. The transfer pauses while the reader is behind, and ends when the last copy of this value is gone.
package struct ResponseBody: Sendable {
    private let body: Body

    init(_ body: Body) { self.body = body }

    /// A body that is complete.
    package init(_ bytes: [UInt8] = []) { body = Body(bytes) }

    /// The next bytes, never empty; nil at the end. Throws `ClientFailure` and `CancellationError`.
    package func next() async throws -> [UInt8]? {
        do {
            try Task.checkCancellation()
            return try await body.next()
        } catch let error as CancellationError {
            body.abandon()
            throw error
        }
    }

    /// All of it; nil, and the transfer is ended, when it has more than `bytesMax` bytes.
    package func collect(bytesMax: Int) async throws -> [UInt8]? {
        var bytes: [UInt8] = []
        while let piece = try await next() {
            guard bytes.count + piece.count <= bytesMax else {
                body.abandon()
                return nil
            }
            if bytes.isEmpty { bytes = piece } else { bytes += piece }
        }
        return bytes
    }
}
