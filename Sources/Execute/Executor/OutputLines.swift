// Reports the output of a step line by line.
import Reports
import Stages
import Synchronization

/// `OutputLines` splits a step's two output streams into lines, and hides secrets in each line before it reports it.
final class OutputLines: Sendable {
    /// `Pending` is the unfinished line of one stream.
    private struct Pending {
        var bytes: [UInt8] = []
        /// The text before the last carriage return, or nil if there was none.
        var overwritten: [UInt8]?

        var visible: [UInt8] { bytes.isEmpty ? overwritten ?? [] : bytes }
    }

    private let title: StageTitle
    private let mask: SecretMask
    private let report: @Sendable (BuildEvent) -> Void
    private let pending = Mutex<[Pending]>([Pending(), Pending()])
    private let errorTail = Mutex<[UInt8]>([])

    private static let errorTailBytesMax = 4096
    /// Bytes of one line; a longer one is reported in pieces.
    private static let lineBytesMax = 64 << 10

    init(title: StageTitle, secrets: [[UInt8]], report: @escaping @Sendable (BuildEvent) -> Void) {
        self.title = title
        mask = SecretMask(values: secrets)
        self.report = report
    }

    /// The end of the step's standard error, with secrets still in it.
    var lastErrors: String { errorTail.withLock { String(decoding: $0, as: UTF8.self) } }

    func append(_ bytes: [UInt8], isError: Bool) {
        if isError { errorTail.withLock { $0 = Array(($0 + bytes).suffix(Self.errorTailBytesMax)) } }
        let (lines, rest) = pending.withLock { (split(bytes, &$0[isError ? 1 : 0]), $0[isError ? 1 : 0]) }
        for line in lines { report(.stageOutput(title, line: text(line), isError: isError)) }
        guard let overwritten = rest.overwritten else { return }
        // Unfinished text may end in the first half of a secret.
        let progress = mask.longestValueBytes > 0 ? overwritten : rest.visible
        if !progress.isEmpty { report(.stageProgress(title, line: text(progress))) }
    }

    private func split(_ bytes: [UInt8], _ line: inout Pending) -> [[UInt8]] {
        var lines: [[UInt8]] = []
        for byte in bytes {
            switch byte {
            case UInt8(ascii: "\n"): lines.append(exchange(&line, with: Pending()).visible)
            case UInt8(ascii: "\r"): line = Pending(overwritten: line.visible)
            default:
                if line.bytes.count >= Self.lineBytesMax + mask.longestValueBytes {
                    // The end stays, as a secret may begin in it.
                    let masked = mask.hidingValues(in: line.bytes)
                    lines.append(masked.dropLast(mask.longestValueBytes))
                    line = Pending(bytes: masked.suffix(mask.longestValueBytes))
                }
                line.bytes.append(byte)
            }
        }
        return lines
    }

    /// Reports the last lines that have no newline.
    func finish() {
        let rest = pending.withLock { exchange(&$0, with: [Pending(), Pending()]) }.map(\.visible)
        for (index, line) in rest.enumerated() where !line.isEmpty {
            report(.stageOutput(title, line: text(line), isError: index == 1))
        }
    }

    private func text(_ line: [UInt8]) -> String { String(decoding: mask.hidingValues(in: line), as: UTF8.self) }
}
