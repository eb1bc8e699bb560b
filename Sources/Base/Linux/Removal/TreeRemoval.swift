// Removes a file, or a folder with all below it, whoever else is at work there.
import Glibc
package import SystemPackage

package enum TreeRemoval {
    /// Nothing there is no error. Links on the way to `path` are followed, and no others: a link in the tree is removed.
    /// A mount in it is an error, and what it shows is left alone.
    package static func remove(_ path: FilePath) throws(RemovalError) {
        try remove(Array(path.string.utf8), in: Kernel.workingDirectory)
    }

    /// The same; `path` begins at the open folder `start`.
    package static func remove(_ path: [UInt8], in start: Handle) throws(RemovalError) {
        let nameStart = path.lastIndex(of: UInt8(ascii: "/")).map { $0 + 1 } ?? 0
        let place = Array(path[..<nameStart])
        let name = Array(path[nameStart...])
        guard !path.contains(0), !noNames.contains(name) else {
            throw RemovalError(path: path, code: .invalidArgument)
        }
        let top: Handle
        do {
            if try start.removeIfEmpty(FileName(unchecked: path)) { return }
            let directory = place.isEmpty ? .itself : FileName(unchecked: place)
            top = try Kernel.open(directory, at: start, flags: Kernel.pathOnly | O_DIRECTORY)
        } catch {
            switch error.reason {
            case .noSuchFileOrDirectory, .notDirectory: return
            default: throw RemovalError(path: path, code: error.reason)
            }
        }
        var descent = TreeDescent(to: FileName(unchecked: name), in: top, place: place)
        try descent.removeAll()
    }

    /// They stand for the folder itself, or for the one above.
    private static let noNames = ["", ".", ".."].map { Array($0.utf8) }
}
