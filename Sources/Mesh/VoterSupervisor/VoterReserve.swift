// Reserves disk space for a voter, because etcd exits on a full disk and cannot start again.
import FoundationEssentials
import Glibc
import PKI
import SystemPackage

// Safety: C strings and buffers live for one call.

/// The reserve is a preallocated file. It is deleted when the disk is nearly full, and created again only when ample
/// space is free.
struct VoterReserve: Sendable {
    enum Change: Hashable { case made, givenUp }

    /// etcd makes a file of 64 MiB when it starts, and its database grows.
    static let bytes: Int64 = 128 << 20
    /// With less free space the reserve is released.
    private static let freeMin: Int64 = 80 << 20
    /// With more free space the reserve is created again.
    private static let freeWell: Int64 = 4 * bytes

    private let folder: FilePath

    init(folder: FilePath) { self.folder = folder }

    private var path: FilePath { folder.appending("reserve") }

    /// Returns nil if nothing needs to change.
    static func change(isThere: Bool, free: Int64) -> Change? {
        if isThere { return free < freeMin ? .givenUp : nil }
        return free > freeWell ? .made : nil
    }

    /// Creates or releases the reserve as needed, and returns what it did.
    func settle() throws -> Change? {
        let change = Self.change(isThere: CertificateFiles.exists(path), free: try free())
        switch change {
        case .made: try make()
        case .givenUp: try FileManager.default.removeItem(atPath: path.string)
        case nil: break
        }
        return change
    }

    private func free() throws -> Int64 {
        var status = statvfs()
        guard unsafe statvfs(folder.string, &status) == 0 else { throw Errno(rawValue: errno) }
        return Int64(status.f_bavail) * Int64(status.f_frsize)
    }

    private func make() throws {
        let file = try FileDescriptor.open(
            path, .writeOnly, options: [.create, .closeOnExec, .noFollow], permissions: [.ownerReadWrite])
        try file.closeAfter {
            let code = posix_fallocate(file.rawValue, 0, off_t(Self.bytes))
            guard code == 0 else {
                try FileManager.default.removeItem(atPath: path.string)
                throw Errno(rawValue: code)
            }
        }
    }
}
