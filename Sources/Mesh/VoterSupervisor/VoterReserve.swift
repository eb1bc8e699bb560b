// Room on a voter's disk that nobody uses until the disk is full: that ends etcd, and keeps it from starting again.
import FoundationEssentials
import Glibc
import PKI
import SystemPackage

// Safety: C strings and buffers live for one call.

struct VoterReserve: Sendable {
    enum Change: Hashable { case made, givenUp }

    /// etcd makes a file of 64 MiB when it starts, and its database grows.
    static let bytes: Int64 = 128 << 20
    /// With less free etcd is in danger.
    private static let freeMin: Int64 = 80 << 20
    /// With more free it is time for a reserve again.
    private static let freeWell: Int64 = 4 * bytes

    private let folder: FilePath

    init(folder: FilePath) { self.folder = folder }

    private var path: FilePath { folder.appending("reserve") }

    /// Nil where all is as it should be.
    static func change(isThere: Bool, free: Int64) -> Change? {
        if isThere { return free < freeMin ? .givenUp : nil }
        return free > freeWell ? .made : nil
    }

    /// What it changed.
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
