// One run of git that goes on beside the caller until its answer is asked for.
import Linux

/// Git is killed with the last reference. Used by one thread at a time.
struct RunningGit: Sendable {
    /// Bytes of standard output that a call may give.
    static let outputMax = 512 * 1_024 * 1_024
    /// Bytes of standard error that are kept for a message.
    private static let messageMax = 16 * 1_024

    private let child: ChildProcess
    private let arguments: [String]

    init(_ child: ChildProcess, arguments: [String]) {
        self.child = child
        self.arguments = arguments
    }

    /// True until git says something, or ends.
    var isSilent: Bool { child.isSilent }

    /// Waits for git's end; called once.
    func answer() throws -> GitProgram.Answer {
        var output: [UInt8] = []
        let end = try answer { bytes in
            guard output.count + bytes.count <= Self.outputMax else {
                throw GitError.outputTooLarge(command: arguments.joined(separator: " "), limitBytes: Self.outputMax)
            }
            output += bytes
        }
        return GitProgram.Answer(status: end.status, output: output, message: end.message)
    }

    /// The same, but `take` gets the output while it arrives.
    func answer(_ take: (ArraySlice<UInt8>) throws -> Void) throws -> GitProgram.Answer {
        var message: [UInt8] = []
        // No drain limit: output that is cut short must never pass for git's answer.
        let end = try child.watch(drainLimit: nil) { source, bytes in
            guard source == .output else { return message += bytes.prefix(Self.messageMax - message.count) }
            try take(bytes)
        }
        let lines = String(decoding: message, as: UTF8.self).split(whereSeparator: \.isNewline)
        return GitProgram.Answer(status: end.status, output: [], message: lines.joined(separator: " "))
    }
}
