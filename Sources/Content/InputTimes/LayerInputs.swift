// Lists the files of one unpacked layer whose times are chosen for a step with a cache mount.
import GoCompat
package import Layers
import Linux
import Mirroring
import Wire

/// The list leaves out a *toolchain*, which is a layer with a large amount of installed software. Hashing that, or
/// copying it to give it other times, would cost more than most mounts save. A step with another toolchain therefore
/// sees all its inputs as new.
package struct LayerInputs: Equatable, Sendable {
    private struct TooLarge: Error {}

    /// What a layer may have in the directories of installed software without being a toolchain.
    private static let installedFilesMax = 1_000
    private static let installedBytesMax = Int64(64) << 20
    private static let installedPaths = paths("bin etc lib lib32 lib64 nix opt root sbin usr var/cache var/lib var/log")
    private static let installedNames = paths("node_modules site-packages")
    /// The longer of two comes first.
    private static let projectParents = paths("opt usr/local/share usr/local usr/share usr var/lib")
    private static let softwareNames = paths("apt bin cargo dpkg etc go include lib lib64 libexec sbin src")
    private static let usualSources = paths("usr/src usr/local/src")

    /// Each directory comes before its entries.
    package private(set) var files: [InputFile] = []
    package private(set) var isToolchain = false

    package init(files: [InputFile]) { self.files = files }

    /// - Parameter sources: relative paths of directories that hold sources, wherever they are.
    package init(reading layer: Directory, sources: [[UInt8]], mayBeToolchain: Bool = true) throws {
        let sources = Self.usualSources + sources
        isToolchain = try mayBeToolchain && Self.isToolchain(layer, sources)
        let reader = ShortHash.Reader()
        try TreeWalk.run(layer) { entry in
            guard !isToolchain || !Self.isInstalled(entry.path, sources) else { return false }
            var file = InputFile(
                path: entry.path, kind: try Self.kind(of: entry), content: try reader.of(entry),
                modified: entry.status.modified)
            if entry.status.linkCount > 1, !file.isDirectory { file.inode = entry.status.identity.inode }
            files.append(file)
            return true
        }
    }

    private static func isToolchain(_ layer: Directory, _ sources: [[UInt8]]) throws -> Bool {
        var count = 0
        var bytes = Int64(0)
        do {
            try TreeWalk.run(layer) { entry in
                guard isInstalled(entry.path, sources) else { return true }
                count = count + 1
                bytes = bytes + entry.status.size
                guard count <= installedFilesMax, bytes <= installedBytesMax else { throw TooLarge() }
                return true
            }
        } catch is TooLarge { return true }
        return false
    }

    /// The directories such as `opt/app` that hold these paths, except where a path is that of a program or a library.
    ///
    /// - Parameter paths: a step's working directory, and then those that its command names.
    package static func projects(around paths: [[UInt8]]) -> [[UInt8]] {
        let projects = paths.compactMap { path -> [UInt8]? in
            guard let parent = projectParents.first(where: path.isWithin) else { return nil }
            let names = path.dropFirst(parent.count).split(separator: GoPath.slash).map(Array.init)
            guard let name = names.first else {
                return path == paths.first && parent == projectParents[0] ? parent : nil
            }
            let isProgram = path != paths.first && names.dropLast().last == Array("bin".utf8)
            let isSoftware = isProgram || softwareNames.contains(name)
            return isSoftware ? nil : parent + [GoPath.slash] + name
        }
        return Set(projects + paths.prefix(1).filter(isInstalled)).sorted { $0.lexicographicallyPrecedes($1) }
    }

    package static func isInstalled(_ path: [UInt8]) -> Bool { isInstalled(path, usualSources) }

    private static func paths(_ text: String) -> [[UInt8]] { text.split(separator: " ").map { Array($0.utf8) } }

    /// The directories on the way to `sources` do not count, so that a walk gets there.
    private static func isInstalled(_ path: [UInt8], _ sources: [[UInt8]]) -> Bool {
        guard !sources.contains(where: { $0.isWithin(path) }) else { return false }
        let source = sources.filter(path.isWithin).map(\.count).max()
        if source == nil, let top = installedPaths.first(where: path.isWithin), path.count > top.count {
            // A home directory has tools in its hidden directories only.
            if !top.elementsEqual("root".utf8) || path[top.count + 1] == UInt8(ascii: ".") { return true }
        }
        return path.dropFirst(source ?? 0).split(separator: GoPath.slash).dropLast().contains { name in
            installedNames.contains { $0.elementsEqual(name) }
        }
    }

    private static func kind(of entry: TreeWalk.Entry) throws -> InputFile.Kind {
        switch entry.status.kind {
        case .directory: try entry.parent.child(entry.name).file().isOpaque ? .opaqueDirectory : .directory
        case .symbolicLink: .symbolicLink
        case .regular, .character, .block, .fifo, .socket: entry.status.isWhiteout ? .whiteout : .file
        }
    }
}

/// One byte for `isToolchain`, then for each file its path with the length in front, its kind, and varints.
extension LayerInputs {
    package var encoded: [UInt8] {
        var bytes: [UInt8] = [isToolchain ? 1 : 0]
        for file in files {
            bytes.append(lengthPrefixed: file.path)
            bytes.append(file.kind.rawValue)
            bytes.append(varint: file.content)
            bytes.append(time: file.modified)
            bytes.append(varint: file.inode)
        }
        return bytes
    }

    package init(encoded bytes: [UInt8]) throws {
        var reader = ByteReader(bytes[...], varints: .canonical)
        isToolchain = try reader.byte() == 1
        while !reader.isAtEnd {
            var file = InputFile(
                path: try reader.bytes(), kind: InputFile.Kind(rawValue: try reader.byte()) ?? .file,
                content: try reader.varint(), modified: try reader.time())
            file.inode = try reader.varint()
            files.append(file)
        }
    }
}
