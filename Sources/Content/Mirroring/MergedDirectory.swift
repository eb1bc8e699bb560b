// Reads a directory of a stack of overlay layers without mounting it.
import Layers
import Linux
package import SystemPackage

/// The directory resolves whiteouts and opaque directories as overlayfs does. It follows no link.
package struct MergedDirectory {
    struct Entry {
        let status: FileStatus
        /// The directory of the topmost layer that has the entry.
        let holder: Directory

        var isDirectory: Bool { status.kind == .directory }
    }

    /// The layers that contribute entries, top first.
    private var parts: [(layer: FilePath, directory: Directory)] = []

    /// Stands for a directory that does not exist.
    package init() {}

    /// - Parameter layers: top first.
    package init(layers: [FilePath]) throws { parts = try layers.map { ($0, try Directory($0)) } }

    /// The directory that gives this one its metadata.
    var top: Directory? { parts.first?.directory }

    func entry(_ name: [UInt8]) throws -> Entry? {
        for (_, directory) in parts {
            guard let status = try directory.status(of: name) else { continue }
            return status.isWhiteout ? nil : Entry(status: status, holder: directory)
        }
        return nil
    }

    func child(_ name: [UInt8]) throws -> MergedDirectory {
        var child = MergedDirectory()
        for (layer, directory) in parts {
            guard let status = try directory.status(of: name) else { continue }
            guard status.kind == .directory else { break }
            let opened = try directory.child(name)
            child.parts.append((layer, opened))
            if try opened.file().isOpaque { break }
        }
        return child
    }

    /// Returns the names at which the two may differ. It does not read the layers that both have at the bottom.
    func names(differingFrom other: MergedDirectory) throws -> Set<[UInt8]> {
        let shared = zip(parts.reversed(), other.parts.reversed()).prefix { $0.layer == $1.layer }.count
        return Set(try (parts.dropLast(shared) + other.parts.dropLast(shared)).flatMap { try $0.directory.names() })
    }
}
