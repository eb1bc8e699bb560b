// The progress of one build as BuildKit's history stores it: `StatusResponse`s, each after its length.
import CommandSupport
import Digests

struct HistoryLog: Sendable {
    static let mediaType = "application/vnd.buildkit.status.v0"
    /// Beyond this, only the last lines of each step are kept, and beyond twice this only its start and its end.
    private static let outputBytesMax = 2 << 20
    private static let tailCount = 100
    /// The length has four bytes, the lowest first.
    private static let lengthBytes = 4
    private static let batchBytes = 256 << 10

    private(set) var bytes: [UInt8] = []
    /// The newest output that did not fit. It is added when a step ends, since it may say why that one failed.
    private var tail: [[UInt8]] = []
    private var isTruncated = false

    mutating func append(_ message: [UInt8], isOutput: Bool) {
        guard isOutput else {
            for line in exchange(&tail, with: []) where bytes.count < 2 * Self.outputBytesMax { append(line) }
            return append(message)
        }
        guard bytes.count > Self.outputBytesMax else { return append(message) }
        tail.append(message)
        guard tail.count > Self.tailCount else { return }
        tail.removeFirst()
        guard !isTruncated else { return }
        isTruncated = true
        var note = ProgressVertex(BlobDigest(of: Array("truncated".utf8)))
        note.name = "WARNING: lines are missing: the history keeps \(Self.outputBytesMax >> 20) MiB of a build's log"
        append(note.close(.done, at: Clock.milliseconds() * 1_000_000))
    }

    private mutating func append(_ message: [UInt8]) {
        bytes += (0..<Self.lengthBytes).map { UInt8(truncatingIfNeeded: message.count >> (8 * $0)) }
        bytes += message
    }

    /// The messages from a byte offset on. Messages that follow each other read as one, so they come joined.
    func batches(from offset: Int = 0) -> [[UInt8]] {
        var batches: [[UInt8]] = []
        var rest = bytes[offset...]
        while !rest.isEmpty {
            let length = rest.prefix(Self.lengthBytes).reversed().reduce(0) { $0 << 8 | Int($1) }
            if batches.last?.count ?? Self.batchBytes >= Self.batchBytes { batches.append([]) }
            batches[batches.count - 1] += rest.dropFirst(Self.lengthBytes).prefix(length)
            rest = rest.dropFirst(Self.lengthBytes + length)
        }
        return batches
    }
}
