// One version of a tree of files, of which any part can be written to a directory.

package import SystemPackage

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
}
