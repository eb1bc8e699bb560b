// Writes one file of an export, at a path that the user chose.
import Glibc
import Linux
import SystemPackage

// Safety: paths and buffers are passed to system calls for the length of the call only.

/// The file appears whole or not at all. It replaces only a regular file.
final class OutputFile {
    private let file: AtomicFile

    init(_ path: FilePath) throws {
        guard path.lastComponent != nil else { throw PublishingError("\"\(path)\" is not a valid file name") }
        var status = stat()
        let isThere = unsafe stat(path.string, &status) == 0
        guard !isThere || status.st_mode & S_IFMT == S_IFREG else {
            throw PublishingError("\(path) exists and is not a regular file: specify another path")
        }
        do { file = try AtomicFile(path, mode: 0o644, durability: .content) } catch {
            throw PublishingError(error.description)
        }
    }

    func append(_ bytes: UnsafeRawBufferPointer) throws {
        do { try unsafe file.append(bytes) } catch { throw PublishingError(error.description) }
    }

    func append(_ bytes: [UInt8]) throws { try unsafe bytes.withUnsafeBytes { try unsafe append($0) } }

    /// On the disk, under its name.
    func finish() throws {
        do { try file.commit() } catch { throw PublishingError(error.description) }
    }
}
