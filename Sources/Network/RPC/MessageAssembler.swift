// Joins the parts of a message that is too large for one frame.

/// A link has at most one unfinished message. Until it is taken, its bytes count against a limit that all links of the
/// peer share, so a peer gains no memory by opening more links.
struct MessageAssembler {
    private let peer: String
    private let unfinished: UnfinishedBytes
    private let bytesMax: Int
    private var bytes: [UInt8]?

    init(from peer: String, unfinished: UnfinishedBytes, bytesMax: Int) {
        self.peer = peer
        self.unfinished = unfinished
        self.bytesMax = bytesMax
    }

    /// A part that arrives after the link has ended is dropped, because nothing would release its bytes.
    mutating func add(_ part: ArraySlice<UInt8>, isLinkOpen: Bool) throws(MessageError) {
        let count = (bytes?.count ?? 0) + part.count
        guard count <= CallFrame.wholeBytesMax else {
            throw MessageError("parts", .tooLong(count: count, max: CallFrame.wholeBytesMax))
        }
        guard isLinkOpen else { return }
        guard unfinished.hold(part.count, of: peer, atMost: bytesMax) else {
            throw MessageError("parts", .invalid("exceed the size limit for all connections of \(peer)"))
        }
        if bytes == nil { bytes = [] }
        bytes?.append(contentsOf: part)
    }

    /// Returns the parts so far and releases their bytes. It returns nil if no message has begun.
    @discardableResult
    mutating func take() -> [UInt8]? {
        guard let whole = bytes.take() else { return nil }
        unfinished.letGo(whole.count, of: peer)
        return whole
    }
}
