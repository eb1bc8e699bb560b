// Running a program for its output, within limits of time and size.
import SystemPackage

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
    /// Which standard streams of this process a program gets.
    package enum SharedStreams: Sendable { case nothing, errors, inputAndErrors }

    /// Runs the program on a thread of its own; a standard error that is not shared is discarded. Throws `CommandError` or
    /// `CancellationError`, and the program is then killed and reaped.
    package func output(
        input: [UInt8] = [], sharing shared: SharedStreams = .nothing, bytesMax: Int, timeout: Duration
    ) async throws -> (status: ExitStatus, bytes: [UInt8]) {
        try Task.checkCancellation()
        do {
            return try await onOwnThread { stop in
                let child = try ChildProcess(
                    self,
                    input: shared == .inputAndErrors
                        ? Handle.duplicate(of: .standardInput) : ChildIO.memoryFile(holding: input),
                    output: .pipe, errors: shared == .nothing ? .null : .handle(Handle.duplicate(of: .standardError)))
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
