// Wraps the few file operations that the store needs: reading and writing small files, rename, link and sync.
import Glibc
import Linux
import SystemPackage

// Safety: C strings and buffers live for one call.

/// These are the store's system calls. They all block, and their errors name the action and the path.
enum Disk {
    static func makeDirectory(_ path: FilePath) throws(StoreError) {
        let code = unsafe path.withPlatformString { unsafe mkdir($0, 0o700) }
        guard code == 0 || errno == EEXIST else { throw failure("create directory", path) }
    }

    /// Returns nil if the file is absent, and throws if it has more than `bytesMax` bytes. With an `interval`, the read
    /// counts as a use: it updates the file's time if that is more than `interval` seconds old.
    static func read(_ path: FilePath, atMost bytesMax: Int, noting interval: Int64? = nil) throws -> [UInt8]? {
        do {
            let file = try FileDescriptor.open(path, .readOnly, options: [.closeOnExec, .noFollow])
            defer { try? file.close() }
            let status = try status(file, path)
            let size = Int64(status.st_size)
            if let interval { noteUse(file, status, interval) }
            guard size <= bytesMax else {
                throw StoreError.tooLarge(what: path.string, byteCount: size, allowed: Int64(bytesMax))
            }
            return try readAll(file, count: Int(size))
        } catch Errno.noSuchFileOrDirectory {
            return nil
        } catch let code as Errno {
            throw StoreError.system(action: "read", path: path.string, code: code)
        }
    }

    /// Fewer bytes than `count` when the file was cut.
    private static func readAll(_ file: FileDescriptor, count: Int) throws -> [UInt8] {
        try unsafe [UInt8](unsafeUninitializedCapacity: count) { buffer, initialized in
            while initialized < count {
                let rest = unsafe UnsafeMutableRawBufferPointer(
                    rebasing: UnsafeMutableRawBufferPointer(buffer)[initialized...])
                let read = try unsafe file.read(into: rest)
                if read == 0 { return }
                initialized += read
            }
        }
    }

    /// A new file that nobody else has, mode 0600.
    static func create(_ path: FilePath) throws(StoreError) -> FileDescriptor {
        do {
            return try FileDescriptor.open(
                path, .readWrite, options: [.create, .exclusiveCreate, .closeOnExec, .noFollow],
                permissions: [.ownerRead, .ownerWrite])
        } catch { throw .init(error, "create file", path) }
    }

    static func write(_ bytes: [UInt8], to path: FilePath) throws(StoreError) {
        let file = try create(path)
        do {
            try file.closeAfter {
                _ = try file.writeAll(bytes)
            }
        } catch { throw .init(error, "write", path) }
    }

    /// Replaces `path` in one move, by way of `draft` in the work area. Not synced.
    static func replace(_ path: FilePath, with bytes: [UInt8], draft: FilePath) throws(StoreError) {
        do { try AtomicFile.write(bytes, to: path, draft: draft, durability: .none) } catch {
            throw .init(error.reason, "write", path)
        }
    }

    /// Replaces the contents in place, which takes no space if they shrink. Readers must be locked out.
    static func overwrite(_ path: FilePath, with bytes: [UInt8]) throws(StoreError) {
        do {
            let file = try FileDescriptor.open(path, .writeOnly, options: [.closeOnExec, .noFollow])
            try file.closeAfter {
                _ = try file.writeAll(bytes)
                try file.resize(to: Int64(bytes.count))
            }
        } catch { throw .init(error, "write", path) }
    }

    /// Appends all of the bytes or none, and creates the file if it is missing. The file must have no other writer.
    static func append(_ bytes: [UInt8], to path: FilePath) throws(StoreError) {
        do {
            let file = try FileDescriptor.open(
                path, .writeOnly, options: [.create, .append, .closeOnExec, .noFollow],
                permissions: [.ownerRead, .ownerWrite])
            try file.closeAfter {
                let end = try file.seek(offset: 0, from: .end)
                do { _ = try file.writeAll(bytes) } catch {
                    try? file.resize(to: end)
                    throw error
                }
            }
        } catch { throw .init(error, "write", path) }
    }

    static func rename(_ old: FilePath, to new: FilePath) throws(StoreError) {
        let code = unsafe old.withPlatformString { old in
            unsafe new.withPlatformString { unsafe Glibc.rename(old, $0) }
        }
        guard code == 0 else { throw failure("move a file to", new) }
    }

    /// Moves a directory to a name that must be free; false when a directory with something in it stands there.
    static func placeDirectory(_ old: FilePath, at new: FilePath) throws(StoreError) -> Bool {
        let code = unsafe old.withPlatformString { old in
            unsafe new.withPlatformString { unsafe Glibc.rename(old, $0) }
        }
        if code != 0, errno == ENOTEMPTY || errno == EEXIST { return false }
        guard code == 0 else { throw failure("move a directory to", new) }
        return true
    }

    /// Removes a file. It is not an error if it is absent.
    static func remove(_ path: FilePath) throws(StoreError) {
        let code = unsafe path.withPlatformString { unsafe unlink($0) }
        guard code == 0 || errno == ENOENT else { throw failure("remove", path) }
    }

    /// The paths in a directory; none if it cannot be listed.
    static func entries(of directory: FilePath) -> [FilePath] {
        let names = try? Kernel.names(in: Kernel.openDirectory(FileName(directory.string + "/.")))
        return names?.map { directory.appending($0.text) } ?? []
    }

    /// Nil when there is nothing.
    static func status(_ path: FilePath) -> stat? {
        var status = stat()
        let code = unsafe path.withPlatformString { unsafe lstat($0, &status) }
        return code == 0 ? status : nil
    }

    /// Returns the status of a relative path below `folder`. It avoids appending to a `FilePath`, which costs a third
    /// as much as the system call.
    static func status(of name: String, in folder: FilePath) -> stat? {
        var status = stat()
        var path = unsafe folder.withPlatformString { unsafe Array(UnsafeBufferPointer(start: $0, count: strlen($0))) }
        path.reserveCapacity(path.count + name.utf8.count + 2)
        path.append(CChar(UInt8(ascii: "/")))
        path += name.utf8CString
        return unsafe lstat(path, &status) == 0 ? status : nil
    }

    static func status(_ file: FileDescriptor, _ path: FilePath) throws(StoreError) -> stat {
        var status = stat()
        guard unsafe fstat(file.rawValue, &status) == 0 else { throw failure("stat", path) }
        return status
    }

    /// Nil when there is nothing.
    static func size(_ path: FilePath) -> Int64? { status(path).map { Int64($0.st_size) } }

    /// Unix seconds of the last change of its contents; nil when there is nothing.
    static func modified(_ path: FilePath) -> Int64? { status(path).map(modified) }

    static func modified(_ status: stat) -> Int64 { Int64(status.st_mtim.tv_sec) }

    /// Returns the modification time in Unix nanoseconds, or nil if the file is absent.
    static func lastWrite(_ path: FilePath) -> Int64? {
        status(path).map { Int64($0.st_mtim.tv_sec) * 1_000_000_000 + Int64($0.st_mtim.tv_nsec) }
    }

    static func size(_ file: FileDescriptor, _ path: FilePath) throws(StoreError) -> Int64 {
        Int64(try status(file, path).st_size)
    }

    static func isDirectory(_ path: FilePath) -> Bool {
        status(path).map(isDirectory) ?? false
    }

    static func isDirectory(_ status: stat) -> Bool { status.st_mode & 0o170000 == 0o040000 }

    static func isRegular(_ status: stat) -> Bool { status.st_mode & 0o170000 == 0o100000 }

    /// What a file takes of the disk (stat(3type): blocks of 512 bytes).
    static func storedBytes(_ status: stat) -> Int64 { Int64(status.st_blocks) * 512 }

    static func sync(_ file: FileDescriptor, _ path: FilePath) throws(StoreError) {
        guard fsync(file.rawValue) == 0 else { throw failure("sync", path) }
    }

    /// Syncs a file, or a directory with its entries.
    static func sync(_ path: FilePath) throws(StoreError) {
        do {
            let file = try FileDescriptor.open(path, .readOnly, options: [.closeOnExec])
            try file.closeAfter { try sync(file, path) }
        } catch { throw .init(error, "sync", path) }
    }

    /// Sets the file's time to now if it is more than `interval` seconds old. Errors are ignored, so that a read-only
    /// store can be read.
    static func noteUse(_ file: FileDescriptor, _ status: stat, _ interval: Int64) {
        guard UnixTime.seconds - modified(status) > interval else { return }
        _ = futimens(file.rawValue, nil)
    }

    /// Sets the time of the file at `path` to now. Returns false if that fails, as for an absent file.
    @discardableResult
    static func noteUse(_ path: FilePath) -> Bool {
        unsafe path.withPlatformString { unsafe utimensat(AT_FDCWD, $0, nil, AT_SYMLINK_NOFOLLOW) } == 0
    }

    /// Bytes that anybody may still write to the file system of `path`; none when it is almost out of inodes.
    static func availableBytes(_ path: FilePath) throws(StoreError) -> Int64 { try space(path).writableBytes }

    /// Stands for "unlimited", and leaves room for sums.
    static let countMax: Int64 = 1 << 60

    static func space(_ path: FilePath) throws(StoreError) -> DiskSpace {
        var status = statvfs()
        let code = unsafe path.withPlatformString { unsafe statvfs($0, &status) }
        guard code == 0 else { throw failure("stat the file system of", path) }
        func count(_ units: some BinaryInteger, of size: Int64 = 1) -> Int64 {
            min(Int64(clamping: units), countMax / size) * size
        }
        let block = max(Int64(clamping: status.f_frsize), 1)
        return DiskSpace(
            totalBytes: count(status.f_blocks, of: block), freeBytes: count(status.f_bavail, of: block),
            totalInodes: count(status.f_files), freeInodes: count(status.f_favail))
    }

    private static func failure(_ action: String, _ path: FilePath) -> StoreError {
        .system(action: action, path: path.string, code: Errno(rawValue: errno))
    }
}

extension StoreError {
    /// Wraps the error of a file operation with the action and the path.
    init(_ error: any Error, _ action: String, _ path: FilePath) {
        switch error {
        case let known as StoreError: self = known
        case let code as Errno: self = .system(action: action, path: path.string, code: code)
        default: self = .system(action: action, path: path.string, code: .ioError)
        }
    }
}
