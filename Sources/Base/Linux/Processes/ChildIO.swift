// Creates the pipes, socket pairs and memory files through which weft talks to a child process.
import CLinux
import Glibc

// Safety: arrays are passed to system calls for the length of the call only.

/// Every descriptor is close-on-exec, so a child inherits only those that it is given.
package enum ChildIO {
    package static func pipe() throws(SystemError) -> (read: Handle, write: Handle) {
        var ends: [CInt] = [-1, -1]
        try Kernel.checkShim(unsafe linux_pipe(&ends), "create a pipe", "")
        return (Handle(owning: ends[0]), Handle(owning: ends[1]))
    }

    /// Unlike with a pipe, writing to one whose other end is gone need not raise SIGPIPE.
    package static func socketPair() throws(SystemError) -> (Handle, Handle) {
        var ends: [CInt] = [-1, -1]
        let kind = CInt(SOCK_STREAM.rawValue) | CInt(SOCK_CLOEXEC.rawValue)
        try Kernel.check(unsafe socketpair(AF_UNIX, kind, 0, &ends), "create a socket pair", "")
        return (Handle(owning: ends[0]), Handle(owning: ends[1]))
    }

    /// Sends everything; throws EPIPE, without a signal, when the other end is gone.
    package static func send(_ bytes: [UInt8], to socket: Handle) throws(SystemError) {
        var done = 0
        while done < bytes.count {
            let count = unsafe bytes[done...].withUnsafeBytes {
                unsafe Glibc.send(socket.raw, $0.baseAddress, $0.count, CInt(MSG_NOSIGNAL))
            }
            if count < 0, errno == EINTR { continue }
            done += Int(try Kernel.check(CInt(count), "send to", ""))
        }
    }

    /// A file in memory that is read from its start: a child that stops reading can't block or signal its writer.
    package static func memoryFile(holding bytes: [UInt8]) throws(SystemError) -> Handle {
        let file = Handle(owning: try Kernel.checkShim(unsafe linux_memfd("input", 0), "create a memory file", ""))
        try Kernel.writeAll(bytes, to: file)
        try Kernel.check(CInt(lseek(file.raw, 0, SEEK_SET)), "rewind", "")
        return file
    }
}
