// The place in a store where commands cache content hashes.
package import BlobStore
package import SystemPackage

extension Store {
    package static func hashesDirectory(in root: FilePath) -> FilePath { root.appending("hashes") }
}
