// One side of an HTTP/2 connection whose peer sends anything: what it tells of a stream has an order and an end.
import HTTP2
import HTTPTypes

/// The first byte says which side it is and how its peer's bytes are cut; they follow, a client's preface included.
func checkHTTP2(_ bytes: [UInt8]) throws(BrokenProperty) {
    guard let first = bytes.first else { return }
    let talk: HTTP2Talk
    do throws(HTTP2Failure) {
        talk = try HTTP2Talk(first & 1 == 0 ? .server : .client)
    } catch {
        throw BrokenProperty(description: "no session: \(error)")
    }
    let step = 1 + Int(first >> 1) * 16
    var rest = bytes.dropFirst()
    while !rest.isEmpty, !talk.hasFailed {
        try talk.hear(Array(rest.prefix(step)))
        rest = rest.dropFirst(step)
    }
    try talk.end()
}

/// Answers requests with a body, sends some of its own, and watches the order of events.
private final class HTTP2Talk {
    private struct Told {
        var hasHead = false
        var isEnded = false
    }

    private let session: HTTP2Session
    private let side: HTTP2Session.Side
    private let limits = HTTP2Limits.strangers
    private var streams: [StreamID: Told] = [:]
    private var closed: Set<StreamID> = []
    private var now = Duration.zero
    private(set) var hasFailed = false

    init(_ side: HTTP2Session.Side) throws(HTTP2Failure) {
        self.side = side
        session = try HTTP2Session(side, limits: limits) { _ in }
        guard side == .client else { return }
        for path in ["/a", "/b"] {
            let head = HTTPRequest(method: .post, scheme: "https", authority: "h", path: path)
            streams[try session.request(head, hasBody: path == "/b")] = Told()
        }
    }

    func hear(_ bytes: [UInt8]) throws(BrokenProperty) {
        now += .milliseconds(1)
        do throws(HTTP2Failure) {
            // Safety: the bytes live for the call.
            try unsafe session.receive(bytes.span.bytes, at: now)
        } catch {
            try require(!error.description.isEmpty, "no reason")
            hasFailed = true
        }
        try settle()
    }

    func end() throws(BrokenProperty) {
        session.terminate(.noError)
        try settle()
        try require(session.streamCount <= Int(limits.streamsMax), "\(session.streamCount) streams are open")
    }

    private func settle() throws(BrokenProperty) {
        for _ in 0..<4 {
            for event in session.takeEvents() { try take(event) }
            _ = try? session.pump(atMost: 1 << 16)
        }
    }

    private func take(_ event: HTTP2Event) throws(BrokenProperty) {
        switch event {
        case .ready, .goingAway, .gaveUp, .trailers: break
        case .request(let id, let head, let hasBody):
            try require(side == .server && streams[id] == nil && !closed.contains(id), "\(id) begins twice")
            streams[id] = Told(hasHead: true, isEnded: !hasBody)
            let response = HTTPResponse(status: .ok, headerFields: head.headerFields)
            try? session.respond(id, response, hasBody: true)
            session.send(id, [UInt8](repeating: 7, count: 100), isLast: !hasBody)
        case .response(let id, _, let hasBody):
            try require(side == .client && streams[id]?.hasHead == false, "\(id) is answered twice")
            streams[id] = Told(hasHead: true, isEnded: !hasBody)
        case .data(let id, let piece):
            try require(streams[id].map { $0.hasHead && !$0.isEnded } ?? false, "data of \(id) out of place")
            try require(!piece.isEmpty, "empty data")
            session.consumed(id, piece.count)
        case .end(let id):
            try require(streams[id].map { $0.hasHead && !$0.isEnded } ?? false, "\(id) ends out of place")
            streams[id]?.isEnded = true
            session.send(id, [1], isLast: true)
        case .wantsMore(let id): session.send(id, [2], isLast: side == .client)
        case .sent(let id): try require(streams[id] != nil, "\(id) was sent and is not open")
        case .closed(let id, let failure):
            let told = streams.removeValue(forKey: id)
            try require(closed.insert(id).inserted, "\(id) is closed twice")
            try require(failure != nil || told?.isEnded == true, "\(id) is called whole before its end")
        }
    }
}
