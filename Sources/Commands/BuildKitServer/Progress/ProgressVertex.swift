// One entry of buildx's progress display, and the fields of `moby.buildkit.v1.StatusResponse` that change it.
import Digests
import DockerfileStages
import Dockerfiles
import GRPC
import Reports

/// Every change returns a StatusResponse; those can be concatenated. Times are unix nanoseconds.
struct ProgressVertex: Sendable {
    enum Outcome: Equatable {
        case done
        case cached
        case cancelled
        case failed(String)
    }

    /// A `VertexStatus` that is not complete.
    private struct Count {
        let startedAt: Int64
        var sentAt: Int64
        var current: Int64
        var total: Int64?
    }

    /// Between two counts of one transfer: buildx draws about as often.
    private static let countInterval: Int64 = 100_000_000
    /// Between two states of a line that a step overwrites: each becomes a line of the log.
    private static let unfinishedLineInterval: Int64 = 2_000_000_000
    private static let errorLinesMax = 100

    var name = ""
    /// Of the last attempt; nil before its end.
    private(set) var outcome: Outcome?
    private let digest: String
    private var startedAt: Int64?
    private var unfinishedLineAt: Int64?
    private var counts: [String: Count] = [:]

    init(_ digest: BlobDigest) { self.digest = digest.description }

    var isOpen: Bool { startedAt != nil && outcome == nil }
    var isCounting: Bool { !counts.isEmpty }

    /// After an end this begins another attempt: buildx adds up the intervals, which it tells apart by their start.
    mutating func open(at now: Int64) -> [UInt8] {
        if !isOpen {
            startedAt = now
            outcome = nil
        }
        return state(completedAt: nil)
    }

    /// Completes the counts too: the plain display prints no end of a vertex while one is open.
    mutating func close(_ outcome: Outcome, at now: Int64) -> [UInt8] {
        let startedAt = startedAt ?? now
        self.startedAt = startedAt
        self.outcome = outcome
        defer { counts = [:] }
        return state(completedAt: max(startedAt, now))
            + counts.sorted { $0.key < $1.key }.flatMap { status($0.key, $0.value, at: now, isComplete: true) }
    }

    /// Empty when the last count of `id` was sent too short a time ago.
    mutating func count(_ id: String, _ current: Int64, of total: Int64?, at now: Int64) -> [UInt8] {
        let isComplete = total.map { current >= $0 } ?? false
        let isDue = isComplete || Self.isDue(now, after: counts[id]?.sentAt, Self.countInterval)
        var count = counts[id] ?? Count(startedAt: now, sentAt: now, current: 0)
        count.current = current
        count.total = total
        if isDue { count.sentAt = now }
        counts[id] = isComplete ? nil : count
        return isDue ? status(id, count, at: now, isComplete: isComplete) : []
    }

    func log(_ line: String, isError: Bool, at now: Int64) -> [UInt8] {
        let text = HarmlessText.lines(line, keepsColours: true).joined(separator: "\n") + "\n"
        return ProtoWriter.message { response in
            response.message(3) { log in
                log.text(1, digest)
                log.timestamp(2, now)
                log.number(3, Int64(isError ? 2 : 1))
                log.text(4, text)
            }
        }
    }

    mutating func log(unfinished line: String, at now: Int64) -> [UInt8] {
        guard Self.isDue(now, after: unfinishedLineAt, Self.unfinishedLineInterval) else { return [] }
        unfinishedLineAt = now
        return log(line, isError: false, at: now)
    }

    /// A `VertexWarning`. buildx repeats these after the build, and CI actions make annotations of them.
    func warn(_ finding: CheckFinding, in source: DockerfileSource) -> [UInt8] {
        ProtoWriter.message { response in
            response.message(4) { warning in
                warning.text(1, digest)
                warning.number(2, Int64(1))
                warning.text(
                    3,
                    "\(finding.rule.rawValue): \(HarmlessText.title(finding.message)) (line \(finding.location.line))")
                warning.text(4, finding.rule.summary)
                warning.message(6) { info in
                    info.text(1, source.name)
                    info.data(2, source.isQuotable ? source.bytes : [])
                    info.text(4, "Dockerfile")
                }
                warning.message(7) { range in
                    range.message(1) { $0.number(1, Int64(finding.location.line)) }
                    range.message(2) { $0.number(1, Int64(finding.location.endLine)) }
                }
            }
        }
    }

    /// The wall clock may go back.
    private static func isDue(_ now: Int64, after last: Int64?, _ interval: Int64) -> Bool {
        last.map { now < $0 || now - $0 >= interval } ?? true
    }

    private var error: String {
        switch outcome {
        // buildx shows CANCELED for an error that ends in these words of Go.
        case .cancelled: "context canceled"
        case .failed(let message):
            message.isEmpty ? "failed" : HarmlessText.lines(message).prefix(Self.errorLinesMax).joined(separator: "\n")
        case .done, .cached, nil: ""
        }
    }

    private func state(completedAt: Int64?) -> [UInt8] {
        ProtoWriter.message { response in
            response.message(1) { vertex in
                vertex.text(1, digest)
                vertex.text(3, name)
                vertex.flag(4, outcome == .cached)
                vertex.timestamp(5, startedAt)
                vertex.timestamp(6, completedAt)
                vertex.text(7, error)
            }
        }
    }

    private func status(_ id: String, _ count: Count, at now: Int64, isComplete: Bool) -> [UInt8] {
        ProtoWriter.message { response in
            response.message(2) { status in
                status.text(1, id)
                status.text(2, digest)
                status.number(4, count.current)
                status.number(5, count.total ?? 0)
                status.timestamp(6, now)
                status.timestamp(7, count.startedAt)
                status.timestamp(8, isComplete ? now : nil)
            }
        }
    }
}

extension ProtoWriter {
    /// A `google.protobuf.Timestamp`.
    mutating func timestamp(_ tag: UInt64, _ nanoseconds: Int64?) {
        guard let nanoseconds else { return }
        message(tag) { time in
            time.number(1, nanoseconds / 1_000_000_000)
            time.number(2, nanoseconds % 1_000_000_000)
        }
    }
}
