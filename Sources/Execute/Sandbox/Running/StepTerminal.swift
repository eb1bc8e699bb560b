// The input of an interactive step. A runtime in the foreground relays between its own standard input, which must be a
// terminal, and the one that it creates in the container; the step never holds the host's.
import CLinux
import Glibc
import Linux
import Synchronization

// Safety: structures and bytes are passed to system calls for the length of the call only.

package final class StepTerminal: Sendable {
    package typealias Size = (columns: UInt16, rows: UInt16)

    private struct State {
        var writer: Handle?
        var size: Size?
        var runtime: ChildProcess?
    }

    private static let ptmx = DeviceNumber(major: 5, minor: 2)

    let reader: Handle
    private let state: Mutex<State>

    /// - Parameter size: nil for a pipe in place of a terminal.
    package init(size: Size?) throws {
        let (reader, writer) = try size.map(Self.openTerminal) ?? ChildIO.pipe()
        try Kernel.check(fcntl(writer.raw, F_SETFL, O_NONBLOCK), "configure", "a terminal")
        self.reader = reader
        state = Mutex(State(writer: writer, size: size))
    }

    private static func openTerminal(_ size: Size) throws -> (read: Handle, write: Handle) {
        var writer = CInt(-1)
        var reader = CInt(-1)
        var modes = termios()
        var window = winsize(ws_row: size.rows, ws_col: size.columns, ws_xpixel: 0, ws_ypixel: 0)
        unsafe cfmakeraw(&modes)
        try Kernel.check(unsafe openpty(&writer, &reader, nil, &modes, &window), "open", "a pseudo-terminal")
        return (Handle(owning: reader), Handle(owning: writer))
    }

    var size: Size? { state.withLock { $0.size } }

    func attach(_ runtime: ChildProcess) { state.withLock { $0.runtime = runtime } }

    /// Never blocks; returns how many of the bytes fitted.
    package func send(_ bytes: ArraySlice<UInt8>) -> Int {
        state.withLock { state in
            guard let writer = state.writer else { return bytes.count }
            return max(0, unsafe write(writer.raw, Array(bytes), bytes.count))
        }
    }

    package func endInput() { state.withLock { $0.writer = nil } }

    /// Called again and again, so a change before the container's terminal exists is not lost.
    package func resize(to size: Size) {
        state.withLock { state in
            guard let old = state.size, old != size, let inner = state.runtime.flatMap(Self.terminal) else { return }
            state.size = size
            var window = winsize(ws_row: size.rows, ws_col: size.columns, ws_xpixel: 0, ws_ypixel: 0)
            for terminal in [reader, inner] { _ = unsafe ioctl(terminal.raw, UInt(TIOCSWINSZ), &window) }
        }
    }

    /// The runtime's end of the container's terminal: crun 1.8 does not pass a new size on by itself.
    private static func terminal(of runtime: ChildProcess) -> Handle? {
        let names = (try? Kernel.names(in: Handle.open(path: "/proc/\(runtime.id)/fd"))) ?? []
        for number in names.compactMap({ CInt($0.text) }) where number > STDERR_FILENO {
            let raw = linux_pidfd_getfd(runtime.exit.raw, number)
            guard raw >= 0 else { continue }
            let file = Handle(owning: raw)
            if (try? Kernel.status(of: file))?.device == ptmx { return file }
        }
        return nil
    }
}
