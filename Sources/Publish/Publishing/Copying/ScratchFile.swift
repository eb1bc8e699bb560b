// Holds bytes on disk for a while.
import Glibc
import Layers
import SystemPackage

// Safety: the path is passed to a system call for the length of the call only.

/// The file has no name, so nothing is left of it however the process ends.
final class ScratchFile {
    private let descriptor: FileDescriptor
    private let directory: FilePath
    private(set) var size: Int64 = 0

    init(in directory: FilePath) throws {
        let path = directory.appending(".scratch-" + String(UInt64.random(in: .min ... .max), radix: 16))
        do {
            descriptor = try FileDescriptor.open(
                path, .readWrite, options: [.create, .exclusiveCreate, .closeOnExec], permissions: .ownerReadWrite)
        } catch { throw PublishingError("can't create a file in \(directory): \(error)") }
        self.directory = directory
        _ = unsafe unlink(path.string)
    }

    deinit { try? descriptor.close() }

    func append(_ bytes: [UInt8]) throws {
        do { size += Int64(try descriptor.writeAll(bytes)) } catch {
            throw PublishingError("can't write a file in \(directory): \(error)")
        }
    }

    /// The source is valid for as long as this object lives.
    var content: ByteSource { ByteSource(fromStartOf: descriptor) }
}
