// What came back of one call over gRPC, piece by piece, and what it says.
package import HTTPTypes

package struct CallAnswer {
    /// One byte says whether the message is compressed, four how long it is.
    static let prefixBytes = 5

    private var httpStatus = 0
    private var code: Int?
    private var words: String?
    private(set) var body: [UInt8] = []

    package init() {}

    mutating func take(_ head: HTTPResponse) {
        httpStatus = head.status.code
        // A refusal may be all in the head.
        take(head.headerFields)
    }

    /// Of a head, or trailers.
    package mutating func take(_ fields: HTTPFields) {
        code = fields[.grpcStatus].map { Int($0) ?? GRPCCode.unknown } ?? code
        words = fields[.grpcMessage] ?? words
    }

    package mutating func take(_ piece: [UInt8]) { body += piece }

    /// The message, once all has come.
    package func message() throws(Refusal) -> ArraySlice<UInt8> {
        guard let code else { throw Refusal(httpStatus: httpStatus) }
        guard code == 0 else { throw Refusal(code: code, words.map(Self.decoded)) }
        let length = body.dropFirst().prefix(4).reduce(0) { $0 << 8 | Int($1) }
        guard body.count == Self.prefixBytes + length, body.first == 0 else { throw Refusal.nonsense }
        return body[Self.prefixBytes...]
    }

    /// One message on its way out.
    static func framed(_ message: [UInt8]) -> [UInt8] {
        let length = UInt32(message.count)
        return [0] + [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: length >> $0) } + message
    }

    /// gRPC writes what is not printable ASCII as `%XX`.
    private static func decoded(_ text: String) -> String {
        var bytes: [UInt8] = []
        var rest = text.utf8[...]
        while let byte = rest.popFirst() {
            guard byte == UInt8(ascii: "%"), let value = UInt8(Substring(rest.prefix(2)), radix: 16) else {
                bytes.append(byte)
                continue
            }
            bytes.append(value)
            rest = rest.dropFirst(2)
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}

extension HTTPField.Name {
    // The names are good ones: what is behind `??` is never used.
    fileprivate static let grpcStatus = HTTPField.Name("grpc-status") ?? .expires
    fileprivate static let grpcMessage = HTTPField.Name("grpc-message") ?? .expires
}
