// What came back of one call over gRPC, piece by piece, and what it says.
import GRPC
package import HTTPTypes

package struct CallAnswer {
    private var httpStatus = 0
    private var status: GRPCStatus?
    private(set) var body: [UInt8] = []

    package init() {}

    mutating func take(_ head: HTTPResponse) {
        httpStatus = head.status.code
        // A refusal may be all in the head.
        take(head.headerFields)
    }

    /// Of a head, or trailers.
    package mutating func take(_ fields: HTTPFields) {
        status = GRPCStatus(trailers: fields) ?? status
    }

    package mutating func take(_ piece: [UInt8]) { body += piece }

    /// The message, once all has come.
    package func message() throws(Refusal) -> ArraySlice<UInt8> {
        guard let status else { throw Refusal(httpStatus: httpStatus) }
        guard status.code == .ok else {
            throw Refusal(code: status.code.rawValue, status.message.isEmpty ? nil : status.message)
        }
        guard let message = GRPCFrame.onlyMessage(in: body) else { throw Refusal.nonsense }
        return message
    }
}
