// Turns a build's events into the entries of its log, masked and within a limit.
import RPC
import Reports
import Stages

struct LogWriter {
    private static let lineBytesMax = 64 << 10
    private static let tailLinesMax = 20

    var mask: SecretMask
    private let bytesMax: Int
    private var byteCount = 0
    /// Beyond the limit, the last lines of each running stage: they are written if it fails.
    private var tails: [String: [[UInt8]]] = [:]
    private(set) var isTruncated = false

    init(mask: SecretMask, bytesMax: Int = 64 << 20) {
        self.mask = mask
        self.bytesMax = bytesMax
    }

    /// The bytes to append.
    mutating func step(_ event: BuildEvent, at now: Int) -> [UInt8] {
        switch event {
        case .stageStarted(let title) where !title.text.isEmpty:
            return output(title.text, of: title, isError: false, at: now)
        case .stageOutput(let title, let line, let isError): return output(line, of: title, isError: isError, at: now)
        case .stageRan(let title, _, _):
            tails[title.description] = nil
            return []
        case .stageFailed(let title, let message):
            let tail = tails.removeValue(forKey: title.description) ?? []
            return urgent(
                Array(tail.joined()) + frame("Error: " + message, of: title.description, isError: true, at: now))
        case .warning(let text): return urgent(frame("WARNING: " + text, of: "", isError: true, at: now))
        default: return []
        }
    }

    private mutating func output(_ text: String, of title: StageTitle, isError: Bool, at now: Int) -> [UInt8] {
        let name = title.description
        let bytes = frame(text, of: name, isError: isError, at: now)
        if byteCount + bytes.count > bytesMax { isTruncated = true }
        guard isTruncated else { return urgent(bytes) }
        tails[name] = tails[name, default: []].suffix(Self.tailLinesMax - 1) + [bytes]
        return []
    }

    /// May exceed the limit by an eighth.
    private mutating func urgent(_ bytes: [UInt8]) -> [UInt8] {
        guard byteCount + bytes.count <= bytesMax + bytesMax / 8 else { return [] }
        byteCount += bytes.count
        return bytes
    }

    private func frame(_ text: String, of stage: String, isError: Bool, at now: Int) -> [UInt8] {
        let text = mask.masked(text).cut(toBytes: Self.lineBytesMax)
        return EntryFrames.frame(LogEntry(stage: stage, text: text, milliseconds: now, isError: isError))
    }
}
