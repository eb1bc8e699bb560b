// Journals who acquired and released each lock, so that a lock server can restart.
import Glibc
import Linux
import Locks
import SystemPackage

// Safety: paths and buffers are passed to system calls for the length of the call only.

/// The journal is a file of lines `CLIENT PROJECT.DIGEST UUID HOLDERS alone`, each synced before `note` returns. A
/// lock's last line counts, and renewals are not written. Only one process can have the journal open.
struct LeaseJournal: Sendable {
    private let folder: FilePath
    /// Locked as long as this value lives.
    private let owner: Flock
    private var file: OpenedFile
    private(set) var lineCount: Int
    /// The last write failed, perhaps in the middle of a line.
    private var isTorn = true

    private static let bytesMax = 256 << 20

    /// Throws when another process has the folder.
    static func open(in folder: FilePath) throws -> (LeaseJournal, [LockID: LockRecord]) {
        let owner = try own(folder)
        let file = try OpenedFile(folder.appending("leases"), .readWrite, [.create, .append])
        let (records, lineCount) = try read(file.descriptor, folder)
        return (LeaseJournal(folder: folder, owner: owner, file: file, lineCount: lineCount), records)
    }

    private static func own(_ folder: FilePath) throws -> Flock {
        let path = folder.appending("owner")
        do {
            let owner = try Flock(path)
            if try owner.take() { return owner }
        } catch { throw LockError("lock \(path): \(error)") }
        throw LockError("another lock server keeps its leases in \(folder): stop it, or choose another directory")
    }

    private init(folder: FilePath, owner: Flock, file: OpenedFile, lineCount: Int) {
        self.folder = folder
        self.owner = owner
        self.file = file
        self.lineCount = lineCount
    }

    private static func read(
        _ file: FileDescriptor, _ folder: FilePath
    ) throws -> (records: [LockID: LockRecord], lineCount: Int) {
        let size = Int(try file.seek(offset: 0, from: .end))
        guard size <= bytesMax else {
            throw LockError("\(folder)/leases exceeds \(bytesMax) bytes: remove it while no build is running")
        }
        var bytes = [UInt8](repeating: 0, count: size)
        var count = 0
        while count < size {
            let got = try unsafe bytes.withUnsafeMutableBytes { buffer in
                try unsafe file.read(fromAbsoluteOffset: Int64(count), into: .init(rebasing: buffer[count...]))
            }
            guard got > 0 else { break }
            count += got
        }
        var records: [LockID: LockRecord] = [:]
        let lines = String(decoding: bytes[..<count], as: UTF8.self).split(separator: "\n")
        for line in lines {
            let words = line.split(separator: " ", maxSplits: 2)
            // A truncated line was never acknowledged to a client.
            guard words.count == 3, let lock = try? LockID(client: String(words[0]), name: String(words[1])),
                let record = LockRecord(words[2])
            else { continue }
            records[lock] = record
        }
        return (records, lines.count)
    }

    mutating func note(_ lock: LockID, _ record: LockRecord) throws {
        let start = isTorn ? "\n" : ""
        isTorn = true
        try write(start + Self.line(lock, record), to: file)
        isTorn = false
        lineCount += 1
    }

    /// Only `records` are kept.
    mutating func rewrite(_ records: [(LockID, LockRecord)]) throws {
        let old = folder.appending("leases")
        let new = folder.appending("leases.new")
        do {
            let draft = try AtomicFile(old, draft: new, durability: .content)
            try draft.append(Array(records.map { Self.line($0, $1) }.joined().utf8))
            // Opened before the commit: after it, nothing may fail and leave `file` on the replaced journal.
            let next = try OpenedFile(new, .readWrite, [.append])
            try draft.commit()
            file = next
            lineCount = records.count
            isTorn = false
        } catch let error as SystemError { throw LockError("\(error)") }
        try? Kernel.syncDirectory(folder)
    }

    private static func line(_ lock: LockID, _ record: LockRecord) -> String {
        "\(lock.client) \(lock.name) \(record.text)\n"
    }

    private func write(_ text: String, to file: OpenedFile) throws {
        do {
            _ = try file.descriptor.writeAll(text.utf8)
            guard fdatasync(file.descriptor.rawValue) == 0 else { throw Errno.current }
        } catch { throw LockError("write to \(folder): \(error)") }
    }
}

/// The descriptor is closed when the last reference goes.
private final class OpenedFile: Sendable {
    let descriptor: FileDescriptor

    init(
        _ path: FilePath, _ mode: FileDescriptor.AccessMode, _ options: FileDescriptor.OpenOptions
    ) throws {
        do {
            descriptor = try FileDescriptor.open(
                path, mode, options: options.union([.closeOnExec, .noFollow]),
                permissions: FilePermissions(rawValue: 0o600))
        } catch { throw LockError("open \(path): \(error)") }
    }

    deinit { try? descriptor.close() }
}

extension Errno {
    fileprivate static var current: Errno { Errno(rawValue: errno) }
}
