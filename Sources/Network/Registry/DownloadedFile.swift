// The file that a download goes into: bounded, begun anew when the download is, and errors that say what and where.
import Digests
import HTTPClient
import Layers
package import SystemPackage

/// A download's file can't be made or written.
package struct DownloadError: Error, Hashable, CustomStringConvertible {
    package let action: String
    package let path: String
    package let code: Errno

    package var description: String {
        switch code {
        case .noSpace, .diskQuotaExceeded:
            "cannot \(action) \(path): no space is left on the disk; free disk space and build again"
        default: "cannot \(action) \(path): \(code.description)"
        }
    }
}

/// Used by one task at a time.
final class DownloadedFile {
    private static let chunkBytes = 256 << 10

    let bytesMax: Int64
    private(set) var size: Int64 = 0
    private let path: FilePath
    private var file: FileDescriptor
    private var isOpen = true

    init(_ path: FilePath, bytesMax: Int64) throws(DownloadError) {
        self.path = path
        self.bytesMax = bytesMax
        file = try Self.create(path)
    }

    private static func create(_ path: FilePath) throws(DownloadError) -> FileDescriptor {
        do {
            return try FileDescriptor.open(
                path, .readWrite, options: [.create, .exclusiveCreate, .closeOnExec], permissions: [.ownerReadWrite])
        } catch { throw failure(error, "create the file", path) }
    }

    deinit { if isOpen { try? file.close() } }

    /// From the first byte, whatever came before.
    func begin() throws(DownloadError) {
        size = 0
        do {
            try file.resize(to: 0)
        } catch { throw Self.failure(error, "cut", path) }
    }

    func append(_ chunk: [UInt8], _ asked: Asked) throws {
        guard size + Int64(chunk.count) <= bytesMax else { throw tooLarge(asked) }
        do {
            try file.writeAll(toAbsoluteOffset: size, chunk)
        } catch { throw Self.failure(error, "write", path) }
        size += Int64(chunk.count)
    }

    /// Replaces the file, a gzip stream, by its contents, and returns their digest.
    func inflate(_ asked: Asked) throws -> BlobDigest {
        try FileSystemCall.remove(path)
        let encoded = exchange(&file, with: try Self.create(path))
        defer { try? encoded.close() }
        size = 0
        let source = ByteSource(fromStartOf: encoded).inflated
        var hasher = Hasher()
        do {
            while case let chunk = try source.next(atMost: Self.chunkBytes), !chunk.isEmpty {
                try Task.checkCancellation()
                hasher.update(chunk)
                try append(chunk, asked)
            }
        } catch LayerError.damaged(let reason) {
            throw RegistryError(
                .broken, asked, status: 200, reason: "it comes with Content-Encoding: gzip, but \(reason)",
                advice: "Correct the file or that header on the server.")
        }
        return BlobDigest(finishing: hasher)
    }

    func tooLarge(_ asked: Asked) -> RegistryError {
        RegistryError(.tooLarge, asked, reason: "it has more than \(bytesMax) bytes")
    }

    func close() throws(DownloadError) {
        isOpen = false
        do { try file.close() } catch { throw Self.failure(error, "close", path) }
    }

    func discard() {
        if isOpen { try? file.close() }
        isOpen = false
        try? FileSystemCall.remove(path)
    }

    private static func failure(_ error: any Error, _ action: String, _ path: FilePath) -> DownloadError {
        DownloadError(action: action, path: path.string, code: error as? Errno ?? .ioError)
    }
}
