// A gRPC status as the trailers of a response, both ways.
import GoCompat
package import HTTPTypes

extension GRPCStatus {
    /// Of the values of all three fields; details that don't fit are left out.
    static let trailerBytesMax = 32 << 10
    /// Of `grpc-message`, encoded. `grpc-status-details-bin` repeats the message.
    static let messageBytesMax = 8 << 10
    private static let cutMark = " [cut]"

    /// Nil without `grpc-status`. A code that gRPC does not define is `unknown`.
    package init?(trailers: HTTPFields) {
        guard let code = trailers[.grpcStatus] else { return nil }
        self.init(Int(code).flatMap(Code.init) ?? .unknown, Self.percentDecoded(trailers[.grpcMessage] ?? ""))
    }

    package var trailers: HTTPFields {
        let message = cutMessage
        let encoded = Self.percentEncoded(message)
        var fields: HTTPFields = [.grpcStatus: String(code.rawValue)]
        if !encoded.isEmpty { fields[.grpcMessage] = encoded }
        guard !details.isEmpty else { return fields }
        // google.rpc.Status. grpc-go takes code and message from here, and fails the call if the codes differ.
        var status = ProtoWriter.message { status in
            status.number(1, Int64(code.rawValue))
            status.text(2, message)
        }
        for detail in details {
            let field = ProtoWriter.message { status in
                status.message(3) { any in
                    any.text(1, detail.typeURL)
                    any.data(2, detail.value)
                }
            }
            if (status.count + field.count) * 4 / 3 + encoded.utf8.count < Self.trailerBytesMax { status += field }
        }
        fields[.grpcDetails] = String(Base64.encode(status).prefix { $0 != "=" })
        return fields
    }

    /// Cut between scalars, as a string of protobuf must be valid UTF-8.
    private var cutMessage: String {
        var kept = String.UnicodeScalarView()
        var count = 0
        for scalar in message.unicodeScalars {
            count += scalar.utf8.reduce(0) { $0 + (Self.isPlain($1) ? 1 : 3) }
            guard count <= Self.messageBytesMax else { return String(kept) + Self.cutMark }
            kept.append(scalar)
        }
        return message
    }

    private static func isPlain(_ byte: UInt8) -> Bool { (0x20...0x7E).contains(byte) && byte != UInt8(ascii: "%") }

    private static func percentEncoded(_ text: String) -> String {
        var encoded = ""
        for (index, byte) in text.utf8.enumerated() {
            // The value of a field can't begin or end with a space.
            if isPlain(byte), byte != UInt8(ascii: " ") || (index > 0 && index < text.utf8.count - 1) {
                encoded.unicodeScalars.append(Unicode.Scalar(byte))
            } else {
                encoded += (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
            }
        }
        return encoded
    }

    private static func percentDecoded(_ text: String) -> String {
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
    fileprivate static let grpcDetails = HTTPField.Name("grpc-status-details-bin") ?? .expires
}
