// Running a program for its output, within limits of time and size.

/// Why a program gave no output; a clause that follows its name.
package enum CommandError: Error, Equatable, CustomStringConvertible {
    case notFound
    case system(SystemError)
    case timedOut(Duration)
    case outputTooLarge(bytesMax: Int)

    package var description: String {
        switch self {
        case .notFound: "it can't be run (not found in PATH)"
        case .system(let error): "it can't be run (\(error))"
        case .timedOut(let limit): "it timed out after \(limit)"
        case .outputTooLarge(let bytesMax): "its output exceeds \(bytesMax) bytes"
        }
    }
}

extension Command {
    /// Runs the program on a thread of its own and discards its standard error. Throws `CommandError` or
    /// `CancellationError`, and the program is then killed and reaped.
    package func output(
        input: [UInt8] = [], bytesMax: Int, timeout: Duration
    ) async throws -> (status: ExitStatus, bytes: [UInt8]) {
        try Task.checkCancellation()
        do {
            return try await onOwnThread { stop in
                let child = try ChildProcess(
                    self, input: Kernel.memoryFile(holding: input), output: .pipe, errors: .null)
                var bytes: [UInt8] = []
                let end = try child.watch(stop: stop, timeout: timeout) { _, piece in
                    guard bytes.count + piece.count <= bytesMax else {
                        throw CommandError.outputTooLarge(bytesMax: bytesMax)
                    }
                    bytes += piece
                }
                switch end.stopped {
                case .cancelled: throw CancellationError()
                case .timedOut: throw CommandError.timedOut(timeout)
                case nil: return (end.status, bytes)
                }
            }
        } catch let error as SystemError { throw CommandError.system(error) }
    }
}
