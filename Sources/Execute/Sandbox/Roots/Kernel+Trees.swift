// Making and removing whole directories.
import CLinux
import Glibc
import Linux
import SystemPackage

// Safety: names are passed to system calls for the length of the call only.

extension Kernel {
    /// Removes `name` and all below it; what does not exist is fine.
    static func removeTree(_ name: FileName, at: Handle = workingDirectory) throws(SystemError) {
        let path = name.bytes.dropLast().map { UInt8(bitPattern: $0) }
        do throws(RemovalError) { try TreeRemoval.remove(path, in: at.raw) } catch {
            throw SystemError(
                call: "remove", path: String(decoding: error.path, as: UTF8.self), code: error.code.rawValue)
        }
    }

    /// Makes a directory of the host that may exist already; its parent must exist.
    static func ensureDirectory(_ path: String, mode: UInt32 = 0o700) throws(SystemError) {
        do {
            try makeDirectory(try FileName(path), at: workingDirectory, mode: mode)
        } catch {
            if error.code != EEXIST { throw error }
        }
    }

    /// The magic number of the file system that holds `path`; negative when there is none.
    static func magic(of path: String) -> Int64 { unsafe linux_filesystem_magic(path) }
}
