// Writes files of a tree to disk as a Dockerfile's build context: only inside the given folder, always the same modes.
package import FileTrees
import Glibc
import GoCompat
import Linux
package import SystemPackage

// Safety: C strings live only for the call; descriptors are owned by the open folders below and closed once.

package enum Materialiser {
    /// Writes `files`, whose paths lose `prefix`, below `directory`, which is made when it is missing. Files get mode
    /// 0644 or 0755, folders 0755, whatever the umask; links are written as they are and never followed. `times` are those
    /// of the files in Unix seconds, one for each, and `folders` those of folders by their paths below `directory`, which
    /// itself is the empty path; other folders are of now. Throws when something already stands where a file is to go.
    package static func write(
        _ files: [TreeFile], below prefix: PathBytes = [], from contents: some FileContents,
        into directory: FilePath, times: [Int64], folders: [PathBytes: Int64] = [:]
    ) throws {
        let prefix = GoPath.formatted(prefix)
        for file in files {
            guard prefix.isEmpty || file.path.starts(with: prefix + [UInt8(ascii: "/")]) else {
                throw FileTreeError.badName(GoPath.text(file.path), folder: GoPath.text(prefix))
            }
        }
        let prefixCount = prefix.isEmpty ? 0 : prefix.count + 1
        let paths = files.map { PathBytes($0.path.dropFirst(prefixCount)) }
        try write(files, at: paths, from: contents, into: directory, times: times, folders: folders)
    }

    /// The same, with a path below `directory` for each file.
    package static func write(
        _ files: [TreeFile], at paths: [PathBytes], from contents: some FileContents, into directory: FilePath,
        times: [Int64], folders: [PathBytes: Int64] = [:]
    ) throws {
        let entries = zip(zip(files, paths), times).map {
            MaterialiserSink.Entry(path: $0.1, kind: $0.0.kind, seconds: $1)
        }
        var sink = try MaterialiserSink(entries, folders, directory)
        try contents.read(files, into: &sink)
        try sink.finish()
    }

    /// Writes `files` of `added` under the same rules into a directory that may hold files of a commit already: none of
    /// those may stand in their way.
    package static func write(
        _ files: [AddedFiles.File], of added: AddedFiles, into directory: FilePath, times: [Int64],
        folders: [PathBytes: Int64] = [:]
    ) throws {
        let entries = zip(files, times).map { MaterialiserSink.Entry(path: $0.path, kind: $0.kind, seconds: $1) }
        var sink = try MaterialiserSink(entries, folders, directory)
        try added.read(files, into: &sink)
        try sink.finish()
    }
}

private struct MaterialiserSink: FileSink {
    /// A file or link by its path below the directory.
    struct Entry {
        let path: PathBytes
        let kind: FileKind
        let seconds: Int64
    }

    private let files: [Entry]
    private let folderTimes: [PathBytes: Int64]
    /// The folders from the root to the last file, open. They get their times when they are left: whatever is written into
    /// them moves those.
    private var open: [TargetFolder]
    private var current = 0
    private var file: Handle?
    private var link: PathBytes = []

    init(_ files: [Entry], _ folderTimes: [PathBytes: Int64], _ root: FilePath) throws {
        self.files = files
        self.folderTimes = folderTimes
        open = [try TargetFolder(root)]
    }

    mutating func begin(_ index: Int, byteCount: Int) throws {
        current = index
        let elements = path.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
        try TargetFolder.check(elements, of: path)
        try enter(elements.dropLast().map { PathBytes($0) })
        link = []
        guard files[index].kind == .link else {
            file = try last.makeFile(name)
            return
        }
        guard byteCount < Int(PATH_MAX) else { throw last.failure("creating the symlink", name, .fileNameTooLong) }
    }

    private var last: TargetFolder { open[open.count - 1] }

    private var path: PathBytes { files[current].path }

    private var name: PathBytes { PathBytes(path.split(separator: UInt8(ascii: "/")).last ?? []) }

    private mutating func enter(_ folders: [PathBytes]) throws {
        let shared = zip(open.dropFirst().map(\.name), folders).prefix { $0 == $1 }.count
        while open.count > shared + 1 { try leave() }
        for folder in folders.dropFirst(shared) { open.append(try last.makeFolder(folder)) }
    }

    private mutating func leave() throws {
        let path = PathBytes(open.dropFirst().map(\.name).joined(separator: [UInt8(ascii: "/")]))
        guard let left = open.popLast(), let seconds = folderTimes[path] else { return }
        try left.setTime(seconds)
    }

    /// After the last file.
    mutating func finish() throws { while !open.isEmpty { try leave() } }

    mutating func take(_ bytes: RawSpan) throws {
        guard let file else {
            unsafe bytes.withUnsafeBytes { unsafe link += $0 }
            return
        }
        do {
            _ = try unsafe bytes.withUnsafeBytes { try unsafe file.descriptor.writeAll($0) }
        } catch let error as Errno {
            throw last.failure("writing", name, error)
        }
    }

    mutating func end() throws {
        let (kind, seconds) = (files[current].kind, files[current].seconds)
        if let file {
            self.file = nil
            do throws(SystemError) {
                try Kernel.changeMode(of: file, kind == .executable ? 0o755 : 0o644)
                try Kernel.setTimes(
                    of: file, accessed: FileTime(seconds: seconds), modified: FileTime(seconds: seconds))
            } catch { throw last.failure("setting mode and time", name, error.reason) }
        } else {
            try last.makeLink(name, to: link, seconds)
        }
    }
}

/// A folder that is being filled.
private final class TargetFolder {
    let name: PathBytes
    /// The whole path, for messages.
    private let path: FilePath
    private let handle: Handle

    init(_ root: FilePath) throws(FileTreeError) {
        (name, path) = ([], root)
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
    func makeFolder(_ name: PathBytes) throws(FileTreeError) -> TargetFolder {
        do {
            let entry = try FileName(bytes: name)
            try Kernel.makeDirectoryIfAbsent(entry, at: handle, mode: 0o755)
            let inner = try Kernel.openDirectory(entry, at: handle)
            try? Kernel.changeMode(of: inner, 0o755)
            return TargetFolder(name: name, path: path.appending(GoPath.text(name)), handle: inner)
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
            let (entry, time) = (try FileName(bytes: name), FileTime(seconds: seconds))
            let target = target.firstIndex(of: 0).map { PathBytes(target[..<$0]) } ?? target
            try Kernel.makeSymbolicLink(entry, at: handle, to: FileName(bytes: target))
            try Kernel.setTimes(entry, at: handle, accessed: time, modified: time)
        } catch { throw failure("creating the symlink", name, error.reason) }
    }

    func setTime(_ seconds: Int64) throws(FileTreeError) {
        let time = FileTime(seconds: seconds)
        do { try Kernel.setTimes(of: handle, accessed: time, modified: time) } catch {
            throw failure("setting the modification time", [], error.reason)
        }
    }
}
