// What weft itself is given to read, for the command that `weft run` starts.
import CommandSupport
import Glibc
import Linux
import SystemPackage

/// A copy, not the descriptor itself: runtimes give what they get to the container's user, a file or a terminal too.
struct CommandInput {
    private static let chunkBytes = 64 << 10

    /// Where the command reads; the caller closes it once the command has it.
    let descriptor: FileDescriptor

    /// Nil where weft must not read: as a background job of a terminal it would be stopped.
    init?() throws {
        if isatty(STDIN_FILENO) == 1, tcgetpgrp(STDIN_FILENO) != getpgrp() { return nil }
        let (read, write) = try FileDescriptor.pipe()
        for end in [read, write] { _ = fcntl(end.rawValue, F_SETFD, FD_CLOEXEC) }
        descriptor = read
        // It may wait for a person; the process ends without it.
        guard WorkerThread.detach({ Self.copy(to: write) }) else {
            for end in [read, write] { try? end.close() }
            throw UsageError("can't start a thread for standard input: check the limit on processes (ulimit -u)")
        }
    }

    private static func copy(to output: FileDescriptor) {
        defer { try? output.close() }
        var buffer = [UInt8](repeating: 0, count: chunkBytes)
        while let count = try? unsafe buffer.withUnsafeMutableBytes({
            try unsafe FileDescriptor.standardInput.read(into: $0)
        }),
            count > 0, (try? output.writeAll(buffer[..<count])) != nil
        {}
    }
}
