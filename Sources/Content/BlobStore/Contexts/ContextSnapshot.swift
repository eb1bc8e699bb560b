// One version of a build context, of which any part can be written to a directory.

package import SystemPackage

package struct ContextSnapshot {
    package let manifest: ContextManifest
    /// Writes the entries with these indices, which ascend and include every directory above them. Directories may exist.
    package let writeEntries: (_ indices: [Int], _ directory: FilePath) throws -> Void

    package init(_ manifest: ContextManifest, writeEntries: @escaping ([Int], FilePath) throws -> Void) {
        (self.manifest, self.writeEntries) = (manifest, writeEntries)
    }

    /// `directory` is created.
    package func write(into directory: FilePath) throws { try writeEntries(Array(manifest.entries.indices), directory) }
}
