// How a gRPC call ends.

package struct GRPCStatus: Error, Sendable, Equatable, CustomStringConvertible {
    package enum Code: Int, Sendable {
        case ok = 0
        case cancelled, unknown, invalidArgument, deadlineExceeded, notFound, alreadyExists, permissionDenied
        case resourceExhausted, failedPrecondition, aborted, outOfRange, unimplemented, `internal`, unavailable
        case dataLoss, unauthenticated
    }

    /// A `google.protobuf.Any`.
    package struct Detail: Sendable, Equatable {
        let typeURL: String
        let value: [UInt8]

        package init(typeURL: String, value: [UInt8]) {
            self.typeURL = typeURL
            self.value = value
        }
    }

    package let code: Code
    package let message: String
    /// Sent in `grpc-status-details-bin`; those of a peer are not read.
    package var details: [Detail] = []

    package init(_ code: Code, _ message: String) {
        self.code = code
        self.message = message
    }

    package var description: String { message.isEmpty ? "gRPC status \(code)" : message }
}
