// Opens the directories and files of a tree by their indexes in a listing.
import Layers
import Linux

/// The handles keep the ancestors of the last directory open, so a pass in the listing's order opens each directory
/// once. No link is followed.
final class TreeHandles {
    private let listing: TreeListing
    private var open: [(index: Int, directory: Directory)]

    init(_ listing: TreeListing, at root: Directory) {
        self.listing = listing
        open = [(0, root)]
    }

    func directory(_ index: Int) throws -> Directory {
        if let place = open.lastIndex(where: { $0.index == index }) {
            open.removeSubrange((place + 1)...)
            return open[place].directory
        }
        let directory = try parent(of: index).child(listing.entries[index].name)
        open.append((index, directory))
        return directory
    }

    func parent(of index: Int) throws -> Directory { try directory(listing.entries[index].parent) }

    /// Nil unless a regular file of the listed size is there.
    func file(_ index: Int) throws -> OpenFile? {
        let directory = try parent(of: index)
        let name = listing.entries[index].name
        guard let status = try directory.status(of: name), status.kind == .regular,
            status.size == listing.size(of: index)
        else { return nil }
        return try directory.openFile(name)
    }
}
