// Applies a `TreeDifference` to a directory, with the contents from a staging directory.
import Digests
import Layers
import Linux

/// The writer removes entries, then creates the new ones, and sets metadata last. So nothing inherits a default ACL,
/// and no later change moves a time.
struct TreeWriter {
    private let difference: TreeDifference
    private let tree: TreeHandles
    /// A second cursor, for the first names of hard links.
    private let links: TreeHandles
    private let staging: Directory
    /// Directories in which an entry came or went, which changes their time.
    private var touched: Set<Int> = []

    private var entries: [TreeListing.Entry] { difference.new.entries }

    init(_ difference: TreeDifference, at root: Directory, staging: Directory) {
        self.difference = difference
        self.staging = staging
        tree = TreeHandles(difference.new, at: root)
        links = TreeHandles(difference.new, at: root)
    }

    mutating func run(_ index: inout ContentIndex) throws {
        for (parent, name) in difference.removed {
            try tree.directory(parent).removeTree(name)
            touched.insert(parent)
        }
        for number in entries.indices.dropFirst() where !difference.isKept(number) {
            try create(number)
            touched.insert(entries[number].parent)
        }
        // Last, and children first: nothing inherits a default ACL, and no later change moves a time.
        for number in entries.indices.reversed() where difference.needsMetadata(number) || touched.contains(number) {
            try setMetadata(number, &index)
        }
    }

    private func create(_ number: Int) throws {
        let entry = entries[number]
        let directory = try tree.parent(of: number)
        switch entry.kind {
        case .directory: try directory.makeDirectory(entry.name)
        case .regular(0, _): _ = try directory.makeFile(entry.name)
        case .regular: try directory.move(TreeUpdate.stagedName(number), from: staging, to: entry.name)
        case .hardLink(let first):
            try directory.makeHardLink(entry.name, to: entries[first].name, in: try links.parent(of: first))
        case .symbolicLink(let target): try directory.makeSymbolicLink(entry.name, to: target)
        case .fifo: try directory.makeNode(entry.name, .fifo, permissions: 0, device: DeviceNumber(major: 0, minor: 0))
        case .character(let device): try directory.makeNode(entry.name, .character, permissions: 0, device: device)
        case .block(let device): try directory.makeNode(entry.name, .block, permissions: 0, device: device)
        }
    }

    private func setMetadata(_ number: Int, _ index: inout ContentIndex) throws {
        let entry = entries[number]
        switch entry.kind {
        case .hardLink: break
        case .directory: try setMetadata(entry, on: try tree.directory(number).file())
        case .regular(_, let content):
            guard let file = try tree.file(number) else { throw MirrorError.malformed }
            try setMetadata(entry, on: file)
            index.add(try file.status(), content: content, hasAttributes: !entry.attributes.isEmpty)
        case .symbolicLink, .fifo, .character, .block:
            let directory = try tree.parent(of: number)
            // chmod would follow a link.
            let isLink = try directory.status(of: entry.name)?.kind == .symbolicLink
            try directory.setMetadata(
                of: entry.name, owner: entry.owner, group: entry.group, permissions: isLink ? nil : entry.permissions,
                modified: entry.modified)
        }
    }

    private func setMetadata(_ entry: TreeListing.Entry, on file: OpenFile) throws {
        for attribute in try file.carriedAttributes() { try file.removeAttribute(attribute.name) }
        try file.setMetadata(
            owner: entry.owner, group: entry.group, permissions: entry.permissions, attributes: entry.attributes)
        try file.setModified(entry.modified)
    }
}
