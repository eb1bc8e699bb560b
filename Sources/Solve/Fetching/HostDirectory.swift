// Folders of this host that weft makes for itself.
package import Glibc
import Linux
package import SystemPackage

// Safety: paths are passed to system calls for the length of the call only.

package enum HostDirectory {
    package static func make(_ path: FilePath) throws {
        guard unsafe mkdir(path.string, 0o700) == 0 || errno == EEXIST else {
            throw failure("create the directory", path)
        }
    }

    package static func setMode(_ path: FilePath, _ mode: mode_t) throws {
        guard unsafe chmod(path.string, mode) == 0 else { throw failure("change the mode of", path) }
    }

    /// `seconds` since 1970.
    package static func setTime(_ path: FilePath, _ seconds: Int64) throws {
        let times = Array(repeating: timespec(tv_sec: Int(seconds), tv_nsec: 0), count: 2)
        guard unsafe utimensat(AT_FDCWD, path.string, times, 0) == 0 else { throw failure("change the time of", path) }
    }

    /// Whether another file system than the parent's is seen at `path`.
    package static func isMountPoint(_ path: FilePath) -> Bool {
        var own = stat()
        var parent = stat()
        guard unsafe lstat(path.string, &own) == 0,
            unsafe lstat(path.removingLastComponent().string, &parent) == 0
        else { return true }
        return own.st_dev != parent.st_dev
    }

    /// Removes what it can.
    package static func removeTree(_ path: FilePath) { try? TreeRemoval.remove(path) }

    package static func rename(_ path: FilePath, to target: FilePath) throws {
        guard unsafe Glibc.rename(path.string, target.string) == 0 else { throw failure("rename", path) }
    }

    private static func failure(_ call: String, _ path: FilePath) -> BuildingError {
        BuildingError("\(call) \(path): \(Errno(rawValue: errno))")
    }
}
