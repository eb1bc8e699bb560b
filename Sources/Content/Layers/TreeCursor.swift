// A place in a directory tree that holds one descriptor however deep it is.
import Linux

/// Goes down by name and up by `..`, checking that the way up is the way it came.
package final class TreeCursor {
    package private(set) var current: Directory
    private var above: [FileStatus.Identity] = []

    package init(at directory: Directory) { current = directory }

    package func descend(_ name: [UInt8]) throws(LayerError) {
        let child = try current.child(name)
        above.append(try current.status().identity)
        current = child
    }

    package func ascend() throws(LayerError) {
        guard let identity = above.popLast() else { preconditionFailure("a cursor never leaves its tree") }
        current = try current.parent(expecting: identity)
    }
}
