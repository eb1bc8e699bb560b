// One version of a build context, whose files can be written to a directory or added to a store by content.

package import BlobStore
package import Digests

package struct ContextSnapshot {
    package let tree: WritableTree
    /// The SHA-256 of the manifest's entries that are no directories, which come first. Files may be read for it.
    package let digests: () throws -> [BlobDigest]
    /// Adds the contents of the entries with these indices, which ascend, to a store.
    package let store: (_ indices: [Int], _ sink: inout BlobSink) throws -> Void
    /// Throws unless the digests name the files that step keys are made of. Writing a file checks that by itself.
    package var verify: () throws -> Void = {}

    package init(
        _ tree: WritableTree, digests: @escaping () throws -> [BlobDigest],
        store: @escaping ([Int], inout BlobSink) throws -> Void
    ) {
        self.tree = tree
        self.digests = digests
        self.store = store
    }
}
