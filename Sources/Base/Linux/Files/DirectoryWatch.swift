// Reports which entries of directories are opened: inotify(7).
import Glibc
import SystemPackage

// Safety: buffers and C strings live for one call.

/// The kernel queues the events of all processes, 16,384 by default, and drops later ones.
package final class DirectoryWatch: Sendable {
    /// The longest event has 16 bytes and a name of 255.
    private static let bufferBytes = 64 << 10

    let handle: Handle

    package init() throws(SystemError) {
        handle = Handle(owning: try Kernel.check(inotify_init1(O_NONBLOCK | O_CLOEXEC), "watch", ""))
    }

    /// Returns the number by which `drain` names the directory.
    package func add(_ directory: FileName) throws(SystemError) -> CInt {
        let mask = UInt32(IN_OPEN | IN_ONLYDIR)
        return try Kernel.check(unsafe inotify_add_watch(handle.raw, directory.bytes, mask), "watch", name: directory)
    }

    /// Passes each queued event to `body`, and returns false if the kernel has dropped any.
    package func drain(_ body: (_ directory: CInt, _ name: [UInt8]) -> Void) throws -> Bool {
        var isComplete = true
        while let bytes = try read() {
            var rest = bytes[...]
            while !rest.isEmpty {
                let event = unsafe rest.withUnsafeBytes { unsafe $0.loadUnaligned(as: inotify_event.self) }
                rest = rest.dropFirst(MemoryLayout<inotify_event>.size)
                if event.wd < 0 { isComplete = false }
                body(event.wd, Array(rest.prefix(Int(event.len)).prefix { $0 != 0 }))
                rest = rest.dropFirst(Int(event.len))
            }
        }
        return isComplete
    }

    /// Returns whole events, or nil if none is queued.
    private func read() throws -> [UInt8]? {
        do {
            return try unsafe [UInt8](unsafeUninitializedCapacity: Self.bufferBytes) { buffer, count in
                count = try unsafe handle.descriptor.read(into: UnsafeMutableRawBufferPointer(buffer))
            }
        } catch Errno.wouldBlock { return nil }
    }
}
