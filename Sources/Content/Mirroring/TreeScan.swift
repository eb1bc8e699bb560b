// Lists a directory tree that nothing writes to.
import Digests
package import Layers
import Linux

/// The scan follows no link. It leaves out sockets, which mean nothing without their process.
package struct TreeScan {
    private let known: ContentIndex
    private let buffer = FileBuffer()
    private var entries: [TreeListing.Entry] = []
    private var index = ContentIndex()
    /// By inode, the first entry of each file with several names.
    private var firstNames: [FileStatus.Identity: Int] = [:]

    /// - Parameter known: from an earlier scan of the same tree.
    package static func run(_ root: Directory, known: ContentIndex) throws -> (TreeListing, ContentIndex) {
        var scan = TreeScan(known: known)
        try scan.add(root, named: [], in: 0, depth: 0)
        return (TreeListing(entries: scan.entries), scan.index)
    }

    private mutating func add(_ directory: Directory, named name: [UInt8], in parent: Int, depth: Int) throws {
        try TreeListing.require(depth: depth)
        let own = entries.count
        try append(.directory, name, in: parent, try directory.status(), try directory.file().carriedAttributes())
        for name in try directory.names().sorted(by: { $0.precedes($1) }) {
            guard let status = try directory.status(of: name), status.kind != .socket else { continue }
            if status.kind == .directory {
                try add(try directory.child(name), named: name, in: own, depth: depth + 1)
            } else {
                try addFile(name, status, of: directory, own)
            }
        }
    }

    private mutating func addFile(_ name: [UInt8], _ status: FileStatus, of directory: Directory, _ parent: Int) throws
    {
        if status.linkCount > 1 {
            if let first = firstNames[status.identity] { return try append(.hardLink(first), name, in: parent, status) }
            firstNames[status.identity] = entries.count
        }
        switch status.kind {
        case .regular:
            let (content, attributes) = try read(name, status, of: directory)
            index.add(status, content: content, hasAttributes: !attributes.isEmpty)
            try append(.regular(size: status.size, content: content), name, in: parent, status, attributes)
        case .symbolicLink:
            let target = try directory.target(ofLink: name, atMost: LayerLimits.standard.pathBytes)
            try append(.symbolicLink(target), name, in: parent, status)
        case .fifo: try append(.fifo, name, in: parent, status)
        case .character: try append(.character(status.device), name, in: parent, status)
        case .block: try append(.block(status.device), name, in: parent, status)
        case .directory, .socket: break
        }
    }

    private func read(
        _ name: [UInt8], _ status: FileStatus, of directory: Directory
    ) throws -> (BlobDigest, [ExtendedAttribute]) {
        let record = known.record(of: status)
        if let record, !record.hasAttributes { return (record.content, []) }
        let file = try directory.openFile(name)
        return (try record?.content ?? buffer.hash(file).content, try file.carriedAttributes())
    }

    private mutating func append(
        _ kind: TreeListing.Kind, _ name: [UInt8], in parent: Int, _ status: FileStatus,
        _ attributes: [ExtendedAttribute] = []
    ) throws {
        try Task.checkCancellation()
        guard entries.count < TreeListing.entriesMax else {
            throw MirrorError("it has more than \(TreeListing.entriesMax) files")
        }
        entries.append(
            TreeListing.Entry(
                parent: parent, name: name, kind: kind, permissions: status.permissions, owner: status.owner,
                group: status.group, modified: status.modified, attributes: attributes))
    }
}
