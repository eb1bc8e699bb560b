// A temporary directory for one test.
import Glibc
import Linux
import Testing

// Safety: paths are passed to system calls for the length of the call only.

/// A private folder on this host.
final class Scratch: Sendable {
    let path: String

    init() throws {
        // In memory where it can be: the tests make a hundred thousand files.
        let place = unsafe access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp"
        var template = Array("\(place)/weft-building-XXXXXX".utf8CString)
        let made: String? = unsafe template.withUnsafeMutableBufferPointer { buffer in
            guard let base = buffer.baseAddress, let path = unsafe mkdtemp(base) else { return nil }
            return unsafe String(cString: path)
        }
        path = try #require(made)
    }

    deinit {
        do { try Kernel.removeTree(try FileName(path)) } catch { Issue.record("the test left files: \(error)") }
    }
}
