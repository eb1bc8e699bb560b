// What an HTTP/2 session tells: of streams, and of its own end.
package import HTTPTypes

package struct StreamID: Hashable, Sendable, CustomStringConvertible {
    package let number: Int32
    package var description: String { "stream \(number)" }
}

package enum HTTP2Event: Sendable {
    /// The peer's SETTINGS arrived: with TLS 1.3 only now does a client know that its certificate was accepted.
    case ready
    case request(StreamID, HTTPRequest, hasBody: Bool)
    case response(StreamID, HTTPResponse, hasBody: Bool)
    /// Credit it by `consumed` when the reader took it.
    case data(StreamID, [UInt8])
    /// What the server said after the body; a client's are thrown away.
    case trailers(StreamID, HTTPFields)
    /// The peer's body is whole; comes once after a head with `hasBody`.
    case end(StreamID)
    /// The stream could send more of its body than it has.
    case wantsMore(StreamID)
    /// Our side of the stream was sent, and the peer's is still open.
    case sent(StreamID)
    /// The stream's last event. Nil: both bodies went over whole.
    case closed(StreamID, StreamFailure?)
    /// The peer takes no more streams on this connection; those that it took go on.
    case goingAway(code: UInt32)
    /// What the peer sent makes no sense, or too much: libnghttp2 has said goodbye, and the session ends. Error code of
    /// RFC 9113, section 7.
    case gaveUp(code: UInt32)
}

/// Why a stream ended before its end.
package enum StreamFailure: Error, Hashable, Sendable, CustomStringConvertible {
    /// The peer did nothing for it: it can be tried again, here or elsewhere.
    case refused
    /// Error code of RFC 9113, section 7.
    case reset(code: UInt32)

    package var description: String {
        switch self {
        case .refused: "the peer refused the stream without processing it"
        case .reset(let code): "the stream was reset: \(HTTP2Code(rawValue: code).map { "\($0)" } ?? "code \(code)")"
        }
    }
}

/// Error codes of RFC 9113, section 7.
package enum HTTP2Code: UInt32, Sendable, CustomStringConvertible {
    case noError = 0
    case protocolError, internalError, flowControlError, settingsTimeout, streamClosed, frameSizeError
    case refusedStream, cancel, compressionError, connectError, enhanceYourCalm, inadequateSecurity
    case http11Required

    /// The name in RFC 9113, section 7.
    package var description: String {
        switch self {
        case .noError: "NO_ERROR"
        case .protocolError: "PROTOCOL_ERROR"
        case .internalError: "INTERNAL_ERROR"
        case .flowControlError: "FLOW_CONTROL_ERROR"
        case .settingsTimeout: "SETTINGS_TIMEOUT"
        case .streamClosed: "STREAM_CLOSED"
        case .frameSizeError: "FRAME_SIZE_ERROR"
        case .refusedStream: "REFUSED_STREAM"
        case .cancel: "CANCEL"
        case .compressionError: "COMPRESSION_ERROR"
        case .connectError: "CONNECT_ERROR"
        case .enhanceYourCalm: "ENHANCE_YOUR_CALM"
        case .inadequateSecurity: "INADEQUATE_SECURITY"
        case .http11Required: "HTTP_1_1_REQUIRED"
        }
    }
}

/// Why a whole session ended.
package enum HTTP2Failure: Error, Hashable, Sendable, CustomStringConvertible {
    /// The peer asked for more than `HTTP2Limits` allows; the name of the limit.
    case limit(String)
    /// In libnghttp2's words.
    case broken(String)
    /// No new stream can begin here: the peer said goodbye, or the session has ended.
    case closed

    package var description: String {
        switch self {
        case .limit(let name): "the peer exceeded the HTTP/2 limit \(name)"
        case .broken(let reason): "HTTP/2 failed: \(reason)"
        case .closed: "the connection accepts no new requests"
        }
    }
}
