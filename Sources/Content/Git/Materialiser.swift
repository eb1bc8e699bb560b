// Writes files of a tree to disk as a Dockerfile's build context: only inside the given folder, whatever the umask.
package import FileTrees
import Glibc
import GoCompat
import Linux
package import SystemPackage

// Safety: C strings live only for the call; descriptors are owned by the open folders below and closed once.

package enum Materialiser {
    /// What is written for one file.
    package struct Entry {
        package enum Kind { case file, link, fifo }

        /// Below the directory.
        let path: PathBytes
        package var kind: Kind
        package var mode: UInt32
        let seconds: Int64

        package init(path: PathBytes, kind: FileKind, seconds: Int64) {
            self.path = path
            self.seconds = seconds
            self.kind = kind == .link ? .link : .file
            mode = kind == .executable ? 0o755 : 0o644
        }
    }

    /// Writes each file as its entry below `directory`, which is made when it is missing. Links are never followed. Throws
    /// when something already stands where a file is to go.
    ///
    /// - Parameters:
    ///   - folders: Unix seconds by path, where `directory` itself is the empty one. Other folders are of now.
    ///   - folderModes: these folders are made even if they hold nothing. Others get 0755.
    package static func write(
        _ files: [TreeFile], as entries: [Entry], from contents: some FileContents, into directory: FilePath,
        folders: [PathBytes: Int64], folderModes: [PathBytes: UInt32]
    ) throws {
        var sink = try MaterialiserSink(entries, folders, directory, folderModes: folderModes)
        try contents.read(files, into: &sink)
        try sink.finish()
    }

    /// Writes `files` of `added` under the same rules into a directory that may hold files of a commit already: none of
    /// those may stand in their way.
    package static func write(
        _ files: [AddedFiles.File], of added: AddedFiles, into directory: FilePath, times: [Int64],
        folders: [PathBytes: Int64] = [:]
    ) throws {
        let entries = zip(files, times).map { Entry(path: $0.path, kind: $0.kind, seconds: $1) }
        var sink = try MaterialiserSink(entries, folders, directory)
        try added.read(files, into: &sink)
        try sink.finish()
    }
}

private struct MaterialiserSink: FileSink {
    private let files: [Materialiser.Entry]
    private let folderTimes: [PathBytes: Int64]
    private let folderModes: [PathBytes: UInt32]
    /// Those of `folderModes` that were not entered yet.
    private var missingFolders: Set<PathBytes>
    /// The folders from the root to the last file, open. They get their times and modes when they are left: whatever is
    /// written into them moves the former, and the latter may forbid it.
    private var open: [TargetDirectory]
    private var current = 0
    private var file: Handle?
    private var link: PathBytes = []

    init(
        _ files: [Materialiser.Entry], _ folderTimes: [PathBytes: Int64], _ root: FilePath,
        folderModes: [PathBytes: UInt32] = [:]
    ) throws {
        self.files = files
        self.folderTimes = folderTimes
        self.folderModes = folderModes
        missingFolders = Set(folderModes.keys)
        open = [try TargetDirectory(root)]
    }

    mutating func begin(_ index: Int, byteCount: Int) throws {
        current = index
        try enter(Self.elements(of: path).dropLast())
        link = []
        guard files[index].kind != .file else {
            file = try last.makeFile(name)
            return
        }
        guard byteCount < Int(PATH_MAX) else { throw last.failure("creating the symlink", name, .fileNameTooLong) }
    }

    private var last: TargetDirectory { open[open.count - 1] }

    private var path: PathBytes { files[current].path }

    private var name: PathBytes { PathBytes(path.split(separator: UInt8(ascii: "/")).last ?? []) }

    private static func elements(of path: PathBytes) throws -> [ArraySlice<UInt8>] {
        let elements = path.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
        try TargetDirectory.check(elements, of: path)
        return elements
    }

    private mutating func enter(_ folders: some Collection<ArraySlice<UInt8>>) throws {
        let shared = zip(open.dropFirst(), folders).prefix { $0.name[...] == $1 }.count
        while open.count > shared + 1 { try leave() }
        for folder in folders.dropFirst(shared) { open.append(try last.makeFolder(PathBytes(folder))) }
    }

    private mutating func leave() throws {
        let path = PathBytes(open.dropFirst().map(\.name).joined(separator: [UInt8(ascii: "/")]))
        guard let left = open.popLast() else { return }
        missingFolders.remove(path)
        if let mode = folderModes[path] { try left.setMode(mode) }
        if let seconds = folderTimes[path] { try left.setTime(seconds) }
    }

    /// After the last file.
    mutating func finish() throws {
        for path in missingFolders.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            try enter(Self.elements(of: path))
        }
        while !open.isEmpty { try leave() }
    }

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
        let mode = files[current].mode
        let seconds = files[current].seconds
        if let file {
            self.file = nil
            do throws(SystemError) {
                try Kernel.changeMode(of: file, mode)
                try Kernel.setTimes(
                    of: file, accessed: FileTime(seconds: seconds), modified: FileTime(seconds: seconds))
            } catch { throw last.failure("setting mode and time", name, error.reason) }
        } else if files[current].kind == .fifo {
            try last.makeFifo(name, mode: mode, seconds)
        } else {
            try last.makeLink(name, to: link, seconds)
        }
    }
}
