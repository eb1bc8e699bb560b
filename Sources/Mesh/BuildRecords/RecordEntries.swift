// What the two streams of a record hold (MeshInternals.md#build-records). The dashboard's records.js reads them too.
package import RPC

/// The last entry with a name replaces the earlier ones.
package struct StageEntry: Hashable, Sendable {
    package enum State: UInt8, Sendable {
        case waiting = 1
        case running = 2
        case built = 3
        case publishing = 4
        case published = 5
        case cached = 6
        case failed = 7
        case stopped = 8
    }

    /// `IMAGE/STAGE`
    package let name: String
    package var instruction = ""
    package var place = ""
    package var digest = ""
    /// Of its last attempt; empty for the client's host.
    package var node = ""
    /// `repo`, `step` or `content`; empty after a miss.
    package var hit = ""
    package var missReason = ""
    package var error = ""
    package var state = State.waiting
    package var attempts = 0
    /// Milliseconds since the start of the build.
    package var start = 0
    package var waitMilliseconds = 0
    package var runMilliseconds = 0
    package var publishMilliseconds = 0
    package var bytes = 0
    /// The last ones, in their order.
    var spans: [StageSpan] = []
    /// All its lines so far lie between these offsets of the log.
    var logStart = 0
    var logEnd = 0
}

/// One attempt to run or to publish a stage. Times are milliseconds since the start of the build.
struct StageSpan: Hashable, Sendable {
    enum Outcome: UInt8, Sendable {
        case open = 1
        case succeeded = 2
        case failed = 3
        /// Stopped, or replaced by another attempt.
        case interrupted = 4
    }

    var outcome = Outcome.open
    var isPublication = false
    /// Empty for the client's host.
    var node = ""
    var start = 0
    var end = 0
    /// Before `start`, for a slot.
    var wait = 0
    /// The stage whose run or publication made this one ready.
    var predecessor = ""
    var followsPublication = false
}

/// These come first in the stream of stages. Their tags are not those of a `StageEntry`, whose readers skip them.
package struct ImageEntry: Hashable, Sendable {
    let name: String
    let needs: [String]

    package init(name: String, needs: [String]) {
        self.name = name
        self.needs = needs
    }
}

package struct LogEntry: Hashable, Sendable {
    /// Empty for a message about the whole build.
    package let stage: String
    package let text: String
    /// Since the start of the build.
    package let milliseconds: Int
    package let isError: Bool
}

extension StageEntry: Message {
    package func write(to fields: inout FieldWriter) {
        for (tag, text) in zip(1..., [name, instruction, place, digest, node, hit, missReason, error]) {
            fields.text(tag, text)
        }
        fields.count(9, state.rawValue)
        let numbers = [attempts, start, waitMilliseconds, runMilliseconds, publishMilliseconds, bytes]
        for (tag, number) in zip(10..., numbers) { fields.count(tag, number) }
        fields.messages(16, spans)
        fields.count(17, logStart)
        fields.count(18, logEnd)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        name = try fields.text(1, "name")
        instruction = try fields.text(2, "instruction")
        place = try fields.text(3, "place")
        digest = try fields.text(4, "digest")
        node = try fields.text(5, "node")
        hit = try fields.text(6, "hit")
        missReason = try fields.text(7, "missReason")
        error = try fields.text(8, "error")
        state = try fields.choice(9, "state")
        attempts = try fields.count(10, "attempts")
        start = try fields.count(11, "start")
        waitMilliseconds = try fields.count(12, "wait")
        runMilliseconds = try fields.count(13, "run")
        publishMilliseconds = try fields.count(14, "publish")
        bytes = try fields.count(15, "bytes")
        spans = try fields.messages(16, "spans")
        logStart = try fields.count(17, "logStart")
        logEnd = try fields.count(18, "logEnd")
    }
}

extension StageSpan: Message {
    func write(to fields: inout FieldWriter) {
        fields.count(1, outcome.rawValue)
        fields.flag(2, isPublication)
        fields.text(3, node)
        for (tag, time) in zip(4..., [start, end, wait]) { fields.count(tag, time) }
        fields.text(7, predecessor)
        fields.flag(8, followsPublication)
    }

    init(from fields: inout FieldReader) throws(MessageError) {
        outcome = try fields.choice(1, "outcome")
        isPublication = try fields.flag(2, "isPublication")
        node = try fields.text(3, "node")
        start = try fields.count(4, "start")
        end = try fields.count(5, "end")
        wait = try fields.count(6, "wait")
        predecessor = try fields.text(7, "predecessor")
        followsPublication = try fields.flag(8, "followsPublication")
    }
}

extension ImageEntry: Message {
    package func write(to fields: inout FieldWriter) {
        fields.text(100, name)
        fields.texts(101, needs)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        name = try fields.text(100, "name")
        needs = try fields.texts(101, "needs")
    }
}

extension LogEntry: Message {
    package func write(to fields: inout FieldWriter) {
        fields.text(1, stage)
        fields.text(2, text)
        fields.count(3, milliseconds)
        fields.flag(4, isError)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        stage = try fields.text(1, "stage")
        text = try fields.text(2, "text")
        milliseconds = try fields.count(3, "milliseconds")
        isError = try fields.flag(4, "isError")
    }
}

/// Entries follow each other, each after its length in three bytes, the highest first.
struct EntryFrames<Entry: Message> {
    private var rest: [UInt8] = []

    static func frame(_ entry: Entry) -> [UInt8] {
        let bytes = entry.encoded
        var frame: [UInt8] = []
        frame.reserveCapacity(3 + bytes.count)
        for shift in stride(from: 16, through: 0, by: -8) {
            frame.append(UInt8(truncatingIfNeeded: bytes.count >> shift))
        }
        frame += bytes
        return frame
    }

    /// The entries that `bytes` complete. One that a crash damaged, or that only a newer version can read, is skipped.
    mutating func add(_ bytes: [UInt8]) -> [Entry] {
        rest += bytes
        var open = rest[...]
        var entries = [Entry]()
        while case let length = open.prefix(3).reduce(0, { $0 << 8 | Int($1) }), open.count >= 3 + length {
            if length > 0, let entry = try? Entry(encoded: Array(open.dropFirst(3).prefix(length))) {
                entries.append(entry)
            }
            open.removeFirst(3 + length)
        }
        rest = Array(open)
        return entries
    }
}
