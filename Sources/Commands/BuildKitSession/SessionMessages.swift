// The small messages and the header values of a session's calls (BuildKit's session/**/*.proto).
import GRPC
import HTTPClient

extension GRPCStream {
    /// Nil at the end of the peer's messages.
    func next<Message: ProtoMessage>(_ type: Message.Type) async throws -> Message? {
        guard let bytes = try await receive() else { return nil }
        guard let message = Message(bytes[...]) else {
            throw SessionError.protocolViolation("sent a malformed message")
        }
        return message
    }

    /// Throws the status of a call that failed.
    func awaitEnd() async throws {
        guard try await receive() == nil else { throw SessionError.protocolViolation("sent a message after its last") }
    }
}

enum HeaderValue {
    /// What HPACK adds to a header at most, and the longest name that is repeated.
    private static let overheadBytes = 28

    /// gRPC allows only printable ASCII, and HTTP/2 no space at either end.
    static func isPlain(_ text: String) -> Bool {
        text.utf8.allSatisfy { (0x20...0x7E).contains($0) } && text.utf8.first != 0x20 && text.utf8.last != 0x20
    }

    static func isName(_ text: String) -> Bool {
        text.utf8.allSatisfy("abcdefghijklmnopqrstuvwxyz0123456789._-".utf8.contains)
    }

    /// FileSync's convention: `NAME-encoded` says that all values of a name are escaped as in a URL's query.
    static func entries(_ name: String, _ values: [String]) -> [(name: String, value: String)] {
        if values.allSatisfy(isPlain) { return values.map { (name, $0) } }
        return values.map { (name, escaped($0)) } + [(name + "-encoded", "1")]
    }

    static func byteCount(of values: [String]) -> Int {
        entries("", values).reduce(0) { $0 + $1.value.utf8.count + overheadBytes }
    }

    private static func escaped(_ text: String) -> String {
        WebAddress.percentEncoded(text) { (0x21...0x7E).contains($0) && !"%+".utf8.contains($0) }
    }
}

/// `CheckPolicyResponse`.
struct PolicyResponse: ProtoMessage {
    private(set) var allows = false

    mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        allows = field.tag == 1 ? try field.bytes().isEmpty : false
    }
}
