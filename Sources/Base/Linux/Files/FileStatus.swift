// What the kernel says about a file, without its C types.
import CLinux
import Glibc

package struct FileTime: Hashable, Comparable, Sendable {
    /// Seconds since 1970, also negative.
    package var seconds: Int64
    /// 0 up to 999,999,999.
    package var nanoseconds: Int64

    package init(seconds: Int64, nanoseconds: Int64 = 0) {
        self.seconds = seconds
        self.nanoseconds = min(max(nanoseconds, 0), 999_999_999)
    }

    package init(unixNanoseconds: Int64) {
        let (whole, rest) = unixNanoseconds.quotientAndRemainder(dividingBy: 1_000_000_000)
        self.init(seconds: rest < 0 ? whole - 1 : whole, nanoseconds: rest < 0 ? rest + 1_000_000_000 : rest)
    }

    /// The system's clock, which file systems follow a tick late.
    package static var present: FileTime {
        var now = timespec()
        _ = unsafe clock_gettime(CLOCK_REALTIME, &now)
        return FileTime(seconds: Int64(now.tv_sec), nanoseconds: Int64(now.tv_nsec))
    }

    /// Limited to 285 years on either side of 1970, so that small sums do not overflow.
    package var unixNanoseconds: Int64 {
        min(max(seconds, -9_000_000_000), 9_000_000_000) * 1_000_000_000 + nanoseconds
    }

    package var unixMilliseconds: Int64 { unixNanoseconds / 1_000_000 }

    package static func < (left: FileTime, right: FileTime) -> Bool {
        (left.seconds, left.nanoseconds) < (right.seconds, right.nanoseconds)
    }
}

package struct DeviceNumber: Hashable, Sendable {
    package var major: UInt32
    package var minor: UInt32

    package init(major: UInt32, minor: UInt32) {
        self.major = major
        self.minor = minor
    }

    /// The device number by which overlayfs says "removed".
    package static let whiteout = DeviceNumber(major: 0, minor: 0)
}

package struct FileStatus: Sendable {
    package enum Kind: Sendable {
        case regular, directory, symbolicLink, character, block, fifo, socket

        private static let mask: UInt32 = 0o170000

        package init?(mode: UInt32) {
            switch mode & Self.mask {
            case 0o100000: self = .regular
            case 0o040000: self = .directory
            case 0o120000: self = .symbolicLink
            case 0o020000: self = .character
            case 0o060000: self = .block
            case 0o010000: self = .fifo
            case 0o140000: self = .socket
            default: return nil
            }
        }

        /// The type bits of a mode.
        var bits: UInt32 {
            switch self {
            case .regular: 0o100000
            case .directory: 0o040000
            case .symbolicLink: 0o120000
            case .character: 0o020000
            case .block: 0o060000
            case .fifo: 0o010000
            case .socket: 0o140000
            }
        }
    }

    package struct Identity: Hashable, Sendable {
        package let device: UInt64
        package let inode: UInt64
    }

    package let kind: Kind
    /// The lowest 12 bits of the mode.
    package let permissions: UInt32
    package let owner: UInt32
    package let group: UInt32
    package let size: Int64
    /// The bytes that it takes on the disk.
    package let storedBytes: Int64
    package let accessed: FileTime
    package let modified: FileTime
    /// The ctime, which no program can set.
    package let changed: FileTime
    package let linkCount: UInt64
    package let identity: Identity
    /// Of a character or block device.
    package let device: DeviceNumber

    /// True for overlayfs's mark of a removed file.
    package var isWhiteout: Bool { kind == .character && device == .whiteout }

    /// Whether both have the same owner, group and mode.
    package func hasAccess(of other: FileStatus) -> Bool {
        (owner, group, permissions) == (other.owner, other.group, other.permissions)
    }

    /// A node in a user namespace can create no device file. It unpacks one of /dev as a socket with this mode.
    package static let omittedDevicePermissions: UInt32 = 0o1000

    /// Throws for such a socket, whose copy would not be that of other nodes.
    package func requireNoOmittedDevice(_ name: FileName) throws(SystemError) {
        guard kind == .socket, permissions == Self.omittedDevicePermissions, UserNamespace.isActive else { return }
        throw SystemError(call: "copy the device", name: name, code: EPERM).limited(by: UserNamespace.deviceLimit)
    }

    init?(_ status: stat) {
        guard let kind = Kind(mode: status.st_mode) else { return nil }
        self.kind = kind
        permissions = status.st_mode & 0o7777
        owner = status.st_uid
        group = status.st_gid
        size = Int64(status.st_size)
        storedBytes = Int64(status.st_blocks) * 512
        accessed = FileTime(seconds: Int64(status.st_atim.tv_sec), nanoseconds: Int64(status.st_atim.tv_nsec))
        modified = FileTime(seconds: Int64(status.st_mtim.tv_sec), nanoseconds: Int64(status.st_mtim.tv_nsec))
        changed = FileTime(seconds: Int64(status.st_ctim.tv_sec), nanoseconds: Int64(status.st_ctim.tv_nsec))
        linkCount = UInt64(status.st_nlink)
        identity = Identity(device: UInt64(status.st_dev), inode: UInt64(status.st_ino))
        device = DeviceNumber(major: linux_major(UInt64(status.st_rdev)), minor: linux_minor(UInt64(status.st_rdev)))
    }
}
