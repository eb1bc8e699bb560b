// The device files of a layer that a process in a user namespace cannot create.
import Linux

/// They are left out, as containerd does there. That is not for ADD, whose layer would then depend on who built it.
struct OmittedDevices {
    /// Of the devices, and of hard links to them.
    private var paths: Set<[UInt8]> = []

    func mustOmit(_ entry: TarEntry) -> Bool {
        switch entry.kind {
        case .character(let device): UserNamespace.isActive && device != .whiteout
        case .block: UserNamespace.isActive
        case .hardLink(let target): paths.contains(EntryPath.joined(EntryPath.names(target) ?? []))
        default: false
        }
    }

    /// False if the path was omitted before.
    mutating func insert(_ path: [UInt8]) -> Bool { paths.insert(path).inserted }

    /// For a path that a later entry has replaced.
    mutating func remove(_ path: [UInt8]) { if !paths.isEmpty { paths.remove(path) } }

    /// A step has its own /dev, so only a copy could tell that a device there is missing. A node leaves a mark for that case,
    /// and refuses a layer with devices elsewhere.
    static func mark(_ name: [UInt8], at names: [[UInt8]], in directory: Directory) throws {
        guard UserNamespace.holdsNode else { return }
        guard names.count > 1, names[0].elementsEqual("dev".utf8) else {
            let path = PathText.printable(EntryPath.joined(names))
            throw LayerError.rootless(action: "create the device", path: path, limit: UserNamespace.deviceLimit)
        }
        try directory.makeNode(name, .socket, permissions: FileStatus.omittedDevicePermissions, device: .whiteout)
    }
}
