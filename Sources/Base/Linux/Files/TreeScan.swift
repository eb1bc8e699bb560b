// Reads the status of each entry of a directory tree.
import Glibc
import SystemPackage

/// A scan gives the root first, and each directory before its entries; there is no other order. It follows no symbolic link.
/// An entry that is removed while its directory is being scanned is an error.
package struct TreeScan {
    package struct Entry {
        package let name: FileName
        package let parent: Handle
        package let status: FileStatus
        /// The parent's path with a final slash; nil for the root.
        fileprivate let prefix: [UInt8]?

        /// The path is relative to the root, whose own path is empty.
        package var path: [UInt8] { prefix.map { $0 + name.content } ?? [] }
    }

    private let reader = DirectoryReader()
    private let includes: (DirectoryEntry) -> Bool
    private var pending: [(name: FileName, parent: Handle, prefix: [UInt8]?)]

    /// - Parameters:
    ///   - root: may be a file.
    ///   - includes: false leaves out an entry and all below it, and saves their system calls.
    package init(of root: String, including includes: @escaping (DirectoryEntry) -> Bool) throws(SystemError) {
        self.includes = includes
        pending = [(try FileName(root), Kernel.workingDirectory, nil)]
    }

    package mutating func next() throws(SystemError) -> Entry? {
        guard let (name, parent, prefix) = pending.popLast() else { return nil }
        guard let status = try Kernel.status(name, at: parent) else {
            throw SystemError(call: "stat", path: name.text, code: ENOENT)
        }
        let entry = Entry(name: name, parent: parent, status: status, prefix: prefix)
        guard status.kind == .directory else { return entry }
        let directory = try Kernel.openDirectory(name, at: parent)
        let start = prefix == nil ? [] : entry.path + [UInt8(ascii: "/")]
        while let children = try reader.next(in: directory) {
            for child in children where includes(child) {
                pending.append((try FileName(bytes: child.name), directory, start))
            }
        }
        return entry
    }
}
