// The messages of a directory's transfer (fsutil's types/wire.proto and types/stat.proto).
package import GRPC

package struct Packet: ProtoMessage, Sendable, Equatable {
    package enum Kind: UInt64, Sendable {
        case stat, request, data, finish, error
    }

    package var kind = Kind.stat
    /// Nil ends the list.
    package var stat: FileStat?
    /// A place in the list.
    package var id = 0
    /// Empty ends a file.
    package var data: [UInt8] = []

    package init() {}

    init(_ kind: Kind, stat: FileStat? = nil, id: Int = 0, data: [UInt8] = []) {
        self.kind = kind
        self.stat = stat
        self.id = id
        self.data = data
    }

    package mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        switch field.tag {
        case 1:
            guard let known = Kind(rawValue: try field.number()) else { throw MalformedMessage() }
            kind = known
        case 2: stat = try field.message(FileStat.self)
        case 3: id = Int(UInt32(truncatingIfNeeded: try field.number() as UInt64))
        case 4: data = try field.data()
        default: break
        }
    }

    package var encoded: [UInt8] {
        ProtoWriter.message { fields in
            fields.number(1, kind.rawValue)
            if let stat { fields.message(2, stat.write) }
            fields.number(3, Int64(id))
            fields.data(4, data)
        }
    }
}

/// Owners and extended attributes are left out: no build context has them, and a client sets its own owner.
package struct FileStat: ProtoMessage, Sendable, Equatable {
    var path: [UInt8] = []
    var mode = GoFileMode()
    var byteCount: Int64 = 0
    var modifiedNanoseconds: Int64 = 0
    /// A symlink's target, or the path of an earlier entry of which this one is a hard link.
    var link: [UInt8] = []
    var deviceMajor: Int64 = 0
    var deviceMinor: Int64 = 0

    package init() {}

    package mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        switch field.tag {
        case 1: path = try field.data()
        case 2: mode = GoFileMode(rawValue: UInt32(truncatingIfNeeded: try field.number() as UInt64))
        case 5: byteCount = try field.number()
        case 6: modifiedNanoseconds = try field.number()
        case 7: link = try field.data()
        case 8: deviceMajor = try field.number()
        case 9: deviceMinor = try field.number()
        default: break
        }
    }

    fileprivate func write(to fields: inout ProtoWriter) {
        fields.data(1, path)
        fields.number(2, Int64(mode.rawValue))
        fields.number(5, byteCount)
        fields.number(6, modifiedNanoseconds)
        fields.data(7, link)
        fields.number(8, deviceMajor)
        fields.number(9, deviceMinor)
    }
}

/// Go's `io/fs.FileMode`.
struct GoFileMode: OptionSet, Sendable {
    let rawValue: UInt32

    static let directory = Self(rawValue: 1 << 31)
    static let symlink = Self(rawValue: 1 << 27)
    static let device = Self(rawValue: 1 << 26)
    static let fifo = Self(rawValue: 1 << 25)
    static let socket = Self(rawValue: 1 << 24)
    static let characterDevice = Self(rawValue: 1 << 21)
    static let irregular = Self(rawValue: 1 << 19)
    /// Setuid, setgid and sticky.
    private static let specialBits: [(go: UInt32, unix: UInt32)] = [
        (1 << 23, 0o4000), (1 << 22, 0o2000), (1 << 20, 0o1000),
    ]

    /// Empty for a regular file.
    var type: Self { intersection([.directory, .symlink, .device, .fifo, .socket, .characterDevice, .irregular]) }

    /// The lowest 12 bits of a Unix mode.
    var permissions: UInt32 { Self.specialBits.reduce(rawValue & 0o777) { rawValue & $1.go == 0 ? $0 : $0 | $1.unix } }

    func with(permissions: UInt32) -> Self {
        let bits = Self.specialBits.reduce(permissions & 0o777) { permissions & $1.unix == 0 ? $0 : $0 | $1.go }
        return Self(rawValue: type.rawValue | bits)
    }
}

extension GRPCStream {
    /// Throws what the client reports in an error packet.
    func nextPacket() async throws -> Packet {
        guard let packet = try await next(Packet.self) else {
            throw SessionError.protocolViolation("ended a transfer before it was complete")
        }
        guard packet.kind != .error else {
            throw SessionError("the client reports: " + String(decoding: packet.data.prefix(4_096), as: UTF8.self))
        }
        return packet
    }
}
