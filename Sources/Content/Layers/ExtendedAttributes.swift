// Extended attributes: which of them a layer carries, and how they are read and set.
import CLinux
import Linux
import SystemPackage

// Safety: pointers live for one call.

package struct ExtendedAttribute: Hashable, Sendable {
    package var name: [UInt8]
    package var value: [UInt8]

    package init(name: [UInt8], value: [UInt8]) {
        self.name = name
        self.value = value
    }

    static let capability = Array("security.capability".utf8)
    static let accessACL = Array("system.posix_acl_access".utf8)
    static let defaultACL = Array("system.posix_acl_default".utf8)
    private static let userPrefix = Array("user.".utf8)

    /// A layer carries file capabilities, ACLs and the user's own attributes; never `trusted.`, with
    /// which an archive could steer the overlay itself.
    static func isCarried(_ name: [UInt8]) -> Bool {
        name == capability || name.starts(with: userPrefix) || isACL(name)
    }

    package var isCarried: Bool { Self.isCarried(name) }

    static func isACL(_ name: [UInt8]) -> Bool { name == accessACL || name == defaultACL }
}

extension OpenFile {
    /// Bytes of all names of one file: the kernel's XATTR_LIST_MAX.
    private static let listBytesMax = 64 << 10
    /// OVERLAYFS_SUPER_MAGIC of linux/magic.h.
    private static let overlayMagic: Int64 = 0x794c_7630

    /// Names in byte order.
    package func attributeNames() throws(LayerError) -> [[UInt8]] {
        let needed = linux_flistxattr(descriptor, nil, 0)
        if needed == 0 || needed == -Int(Errno.notSupported.rawValue) { return [] }
        var list = [UInt8](repeating: 0, count: Self.listBytesMax)
        let count = unsafe list.withUnsafeMutableBytes {
            unsafe linux_flistxattr(descriptor, $0.assumingMemoryBound(to: CChar.self).baseAddress, $0.count)
        }
        guard count >= 0 else { throw attributeFailure("list the attributes of", count) }
        return list[..<count].split(separator: 0).map(Array.init).sorted { $0.precedes($1) }
    }

    /// Nil when the file has no such attribute.
    package func attribute(_ name: [UInt8]) throws(LayerError) -> [UInt8]? {
        let size = unsafe withName(name) { unsafe linux_fgetxattr(descriptor, $0, nil, 0) }
        if size == -Int(Errno.noData.rawValue) || size == -Int(Errno.notSupported.rawValue) { return nil }
        guard size >= 0 else { throw attributeFailure("read an attribute of", size) }
        var value = [UInt8](repeating: 0, count: size)
        let count = unsafe withName(name) { unsafe linux_fgetxattr(descriptor, $0, &value, size) }
        guard count == size else { throw attributeFailure("read an attribute of", min(count, 0)) }
        return value
    }

    /// Sets an attribute that a layer carries.
    package func set(_ attribute: ExtendedAttribute) throws(LayerError) {
        try write(ExtendedAttribute(name: storedName(attribute.name), value: attribute.value))
    }

    /// A mounted overlay escapes names itself.
    private func storedName(_ name: [UInt8]) -> [UInt8] {
        let stored = OverlayAttributes.current.stored(name)
        return stored == name || linux_filesystem_magic_of(descriptor) == Self.overlayMagic ? name : stored
    }

    private func write(_ attribute: ExtendedAttribute) throws(LayerError) {
        let code = unsafe withName(attribute.name) { name in
            unsafe attribute.value.withUnsafeBytes {
                unsafe linux_fsetxattr(descriptor, name, $0.baseAddress, $0.count)
            }
        }
        if code < 0, ExtendedAttribute.isACL(attribute.name) {
            // As containerd: a base stays usable on a file system without ACLs.
            if code == -Int(Errno.notSupported.rawValue) { return }
            if code == -Int(Errno.invalidArgument.rawValue), let namespace = UserNamespace.current {
                throw .rootless(action: "set the ACL of", path: place, limit: namespace.idLimit)
            }
        }
        guard code >= 0 else {
            throw attributeFailure("set attribute \(PathText.printable(attribute.name)) of", code)
        }
    }

    package func removeAttribute(_ name: [UInt8]) throws(LayerError) {
        let code = unsafe withName(storedName(name)) { unsafe linux_fremovexattr(descriptor, $0) }
        guard code >= 0 else { throw attributeFailure("remove an attribute of", Int(code)) }
    }

    /// The attributes that a layer carries.
    package func carriedAttributes() throws(LayerError) -> [ExtendedAttribute] {
        var carried: [ExtendedAttribute] = []
        for name in try attributeNames() {
            if OverlayAttributes.current.partial.contains(name) {
                throw .unfit(
                    path: place,
                    reason: "overlayfs keeps part of it in a lower layer; mount without redirect_dir and metacopy")
            }
            guard let inLayer = OverlayAttributes.current.carried(name), let value = try attribute(name) else {
                continue
            }
            carried.append(ExtendedAttribute(name: inLayer, value: value))
        }
        return carried
    }

    /// Empty, or `security.capability`: the one attribute that a change of owner clears.
    func capabilities() throws(LayerError) -> [ExtendedAttribute] {
        let name = ExtendedAttribute.capability
        return try attribute(name).map { [ExtendedAttribute(name: name, value: $0)] } ?? []
    }

    package var isOpaque: Bool {
        get throws(LayerError) {
            let opaque = OverlayAttributes.current.opaque
            return try attribute(opaque.name) == opaque.value
        }
    }

    package func markOpaque() throws(LayerError) { try write(OverlayAttributes.current.opaque) }

    private func attributeFailure(_ action: String, _ code: Int) -> LayerError {
        .system(action: action, path: place, code: Errno(rawValue: CInt(-code)))
    }
}

extension Directory {
    /// The directory as a file with metadata and attributes.
    package func file() throws(LayerError) -> OpenFile { try openFile([Self.dot]) }
}

extension [UInt8] {
    /// Byte order, that of `LC_ALL=C sort`.
    package func precedes(_ other: [UInt8]) -> Bool { lexicographicallyPrecedes(other) }
}
