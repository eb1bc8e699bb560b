// A directory of a build context while it is written.
import FileTrees
import Glibc
import GoCompat
import Linux
import SystemPackage

final class TargetDirectory {
    let name: PathBytes
    /// The whole path, for messages.
    private let path: FilePath
    private let handle: Handle

    init(_ root: FilePath) throws(FileTreeError) {
        name = []
        path = root
        do {
            try Kernel.ensureDirectory(root.string, mode: 0o755)
            handle = try Kernel.open(FileName(root.string), flags: O_RDONLY | O_DIRECTORY)
        } catch { throw .system(operation: "creating the directory", path: root.string, code: error.reason) }
        try? Kernel.changeMode(of: handle, 0o755)
    }

    private init(name: PathBytes, path: FilePath, handle: Handle) {
        self.name = name
        self.path = path
        self.handle = handle
    }

    func failure(_ operation: String, _ name: PathBytes, _ code: Errno) -> FileTreeError {
        .system(operation: operation, path: path.string + "/" + GoPath.text(name), code: code)
    }

    /// git refuses such names; a damaged or hostile store may hold them all the same.
    static func check(_ elements: [ArraySlice<UInt8>], of path: PathBytes) throws {
        for element in elements
        where element.isEmpty || element.contains(0) || element.elementsEqual(".".utf8)
            || element.elementsEqual("..".utf8)
        {
            throw FileTreeError.badName(GoPath.text(element), folder: GoPath.text(path))
        }
    }

    /// Makes or enters a folder; a link in its place is refused.
    func makeFolder(_ name: PathBytes) throws(FileTreeError) -> TargetDirectory {
        do {
            let entry = try FileName(bytes: name)
            try Kernel.makeDirectoryIfAbsent(entry, at: handle, mode: 0o755)
            let inner = try Kernel.openDirectory(entry, at: handle)
            try? Kernel.changeMode(of: inner, 0o755)
            return TargetDirectory(name: name, path: path.appending(GoPath.text(name)), handle: inner)
        } catch { throw failure("creating the directory", name, error.reason) }
    }

    func makeFile(_ name: PathBytes) throws(FileTreeError) -> Handle {
        do { return try Kernel.makeFile(FileName(bytes: name), at: handle) } catch {
            throw failure("creating the file", name, error.reason)
        }
    }

    /// As git's checkout, it ends the target at a NUL.
    func makeLink(_ name: PathBytes, to target: PathBytes, _ seconds: Int64) throws(FileTreeError) {
        do {
            let entry = try FileName(bytes: name)
            let time = FileTime(seconds: seconds)
            let target = target.firstIndex(of: 0).map { PathBytes(target[..<$0]) } ?? target
            try Kernel.makeSymbolicLink(entry, at: handle, to: FileName(bytes: target))
            try Kernel.setTimes(entry, at: handle, accessed: time, modified: time)
        } catch { throw failure("creating the symlink", name, error.reason) }
    }

    func makeFifo(_ name: PathBytes, mode: UInt32, _ seconds: Int64) throws(FileTreeError) {
        do {
            let entry = try FileName(bytes: name)
            let time = FileTime(seconds: seconds)
            try Kernel.makeNode(entry, at: handle, .fifo, mode: 0o600, device: DeviceNumber(major: 0, minor: 0))
            try Kernel.changeMode(entry, at: handle, mode)
            try Kernel.setTimes(entry, at: handle, accessed: time, modified: time)
        } catch { throw failure("creating the fifo", name, error.reason) }
    }

    func setMode(_ mode: UInt32) throws(FileTreeError) {
        do { try Kernel.changeMode(of: handle, mode) } catch { throw failure("setting the mode", [], error.reason) }
    }

    func setTime(_ seconds: Int64) throws(FileTreeError) {
        let time = FileTime(seconds: seconds)
        do { try Kernel.setTimes(of: handle, accessed: time, modified: time) } catch {
            throw failure("setting the modification time", [], error.reason)
        }
    }
}
