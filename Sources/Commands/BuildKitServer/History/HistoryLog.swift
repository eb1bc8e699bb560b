// The progress of one build as BuildKit's history stores it: `StatusResponse`s, each after its length.
import CommandSupport
import Digests

struct HistoryLog: Sendable {
    static let mediaType = "application/vnd.buildkit.status.v0"
    /// Beyond this, the output of steps is left out. Their starts and ends are kept.
    static let outputBytesMax = 2 << 20
    /// The length has four bytes, the lowest first.
    private static let lengthBytes = 4
    private static let batchBytes = 256 << 10

    private(set) var bytes: [UInt8] = []
    private(set) var isTruncated = false

    mutating func append(_ message: [UInt8], isOutput: Bool) {
        guard isOutput, bytes.count > Self.outputBytesMax else { return append(message) }
        guard !isTruncated else { return }
        isTruncated = true
        var note = ProgressVertex(BlobDigest(of: Array("truncated".utf8)))
        note.name = "WARNING: the history keeps only the first \(Self.outputBytesMax >> 20) MiB of this build's output"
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
