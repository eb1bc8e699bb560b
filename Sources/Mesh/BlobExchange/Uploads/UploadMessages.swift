// What a client and a node exchange about an upload: a request in header fields, then lines of text in both directions.
import Digests
import HTTPMessages
import HTTPTypes
import Images
import PeerConnections

/// The head of a request for an upload, or for its lock.
struct UploadRequest: Equatable, Sendable {
    let buildClass: String
    let repository: RepositoryName
    let diffID: BlobDigest
    let blob: BlobDigest

    private static let fieldNames = ["weft-class", "weft-repo", "weft-layer", "weft-blob"].compactMap {
        HTTPField.Name($0)
    }

    func head(_ path: String) -> HTTPRequest {
        var head = HTTPRequest.peer(.post, path)
        let values = [buildClass, repository.description, diffID.description, blob.description]
        for (name, value) in zip(Self.fieldNames, values) { head.headerFields[name] = value }
        return head
    }
}

extension UploadRequest {
    init?(_ head: HTTPRequest) {
        let values = Self.fieldNames.compactMap { head.headerFields[$0] }
        guard values.count == Self.fieldNames.count, let repository = try? RepositoryName(values[1]),
            let diffID = BlobDigest(values[2]), let blob = BlobDigest(values[3])
        else { return nil }
        self.init(buildClass: values[0], repository: repository, diffID: diffID, blob: blob)
    }
}

/// A line from the node. A client skips lines that it does not know.
enum UploadEvent: Equatable, Sendable {
    /// The lock is the client's until it ends its request.
    case locked
    /// Bytes of the blob so far.
    case sent(Int64)
    /// The client answers with one line: a token, or nothing.
    case needsToken
    case uploaded
    /// The node's config has no `uploads`.
    case unconfigured
    /// Another layer would fare no better on this node.
    case refused(reason: String)
    /// This blob only.
    case failed(reason: String)

    /// Characters of a reason.
    private static let reasonCountMax = 1_000

    var line: [UInt8] {
        let text =
            switch self {
            case .locked: "locked"
            case .sent(let count): "sent \(count)"
            case .needsToken: "token"
            case .uploaded: "uploaded"
            case .unconfigured: "unconfigured"
            case .refused(let reason): "refused \(reason.prefix(Self.reasonCountMax))"
            case .failed(let reason): "failed \(reason.prefix(Self.reasonCountMax))"
            }
        return text.utf8.map { $0 < 0x20 ? 0x20 : $0 } + [LineReader.newline]
    }

    init?(_ line: String) {
        let word = line.prefix { $0 != " " }
        let rest = String(line.dropFirst(word.count + 1))
        switch word {
        case "locked": self = .locked
        case "sent":
            guard let count = Int64(rest), count >= 0 else { return nil }
            self = .sent(count)
        case "token": self = .needsToken
        case "uploaded": self = .uploaded
        case "unconfigured": self = .unconfigured
        case "refused": self = .refused(reason: rest)
        case "failed": self = .failed(reason: rest)
        default: return nil
        }
    }
}

/// Splits a body into lines, for one reader at a time.
actor LineReader {
    static let newline = UInt8(ascii: "\n")
    /// Twice the largest token that the registry client accepts.
    static let lineBytesMax = 128 << 10

    private let body: Body
    private var unread: [UInt8] = []

    init(_ body: Body) { self.body = body }

    /// An exchange that ends in order needs no reset of its stream, and a connection tolerates only so many of those.
    func drain() async { while (try? await body.next()) != nil {} }

    /// Saves the caller that round trip. The task ends with the exchange or its connection.
    nonisolated func drainInBackground() { Task { await drain() } }

    /// Nil at the end of the body.
    func next() async throws -> String? {
        while true {
            if let end = unread.firstIndex(of: Self.newline) {
                defer { unread.removeSubrange(...end) }
                return String(decoding: unread[..<end], as: UTF8.self)
            }
            guard unread.count <= Self.lineBytesMax else {
                throw Body.Failure.broken("a line has more than \(Self.lineBytesMax) bytes")
            }
            guard let piece = try await body.next() else { return nil }
            unread += piece
        }
    }
}
