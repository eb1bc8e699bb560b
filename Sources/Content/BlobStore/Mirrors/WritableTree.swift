// Describes the source from which a mirror is written.

package import Linux
package import SystemPackage

/// This is one version of a tree of files. Any part of it can be written to a directory.
package struct WritableTree {
    package let manifest: TreeManifest
    /// Writes the entries with these indices, which ascend and include every directory above them. Directories may exist.
    package let write: (_ indices: [Int], _ directory: FilePath) throws -> Void

    package init(_ manifest: TreeManifest, write: @escaping ([Int], FilePath) throws -> Void) {
        self.manifest = manifest
        self.write = write
    }

    /// `directory` is created.
    package func write(into directory: FilePath) throws { try write(Array(manifest.entries.indices), directory) }

    /// The same tree with other times at these paths.
    package func retimed(to times: [[UInt8]: FileTime]) -> WritableTree {
        let retimed = manifest.retimed(to: times)
        return WritableTree(retimed) { indices, directory in
            try write(indices, directory)
            try retimed.setTimes(of: indices, in: Handle.open(path: directory.string))
        }
    }
}

extension TreeManifest {
    /// - Parameter root: has these entries, so no path leads through a link.
    func setTimes(of indices: [Int], in root: Handle) throws {
        for index in indices {
            let path = entries[index].path
            let time = entries[index].modified
            try Kernel.setTimes(
                path.isEmpty ? .itself : FileName(bytes: path), at: root, accessed: time, modified: time)
        }
    }
}
