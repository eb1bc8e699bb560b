// Lists of a whole context that leave out the submodules that nothing has needed.
package import FileTrees
import Synchronization

/// A value made of a context's files and of the submodules that are open; made again after another one was opened.
package final class ListingCache<Value: Sendable>: Sendable {
    private let stored = Mutex<(value: Value, skipped: [PathBytes])?>(nil)

    package init() {}

    package func value(
        of tree: FileTree, scope: PathBytes, matcher: any PathMatcher, _ make: (FileTree.Listing) throws -> Value
    ) throws -> Value {
        try stored.withLock { stored in
            if let stored, !stored.skipped.contains(where: tree.isOpen) { return stored.value }
            let listing = try tree.listing(scope: scope, matcher: BasePath(scope, matcher), entering: tree.isOpen)
            let value = try make(listing)
            stored = (value, listing.skipped)
            return value
        }
    }
}

extension ContextTree {
    /// Opens the submodules that are not ignored and in which `matcher`, which sees paths in the context, may match.
    package func openSubmodules(matching matcher: any PathMatcher) throws {
        try tree.tree.openSubmodules(scope: scope, matcher: BasePath(scope, AllOf([matcher, ignore])))
    }
}
