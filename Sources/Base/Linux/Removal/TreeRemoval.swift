// Removes a file, or a folder with all below it, whoever else is at work there.
import Glibc
package import SystemPackage

package enum TreeRemoval {
    /// Nothing there is no error. Links on the way to `path` are followed, and no others: a link in the tree is removed.
    /// A mount in it is an error, and what it shows is left alone.
    package static func remove(_ path: FilePath) throws(RemovalError) {
        try remove(Array(path.string.utf8), in: AT_FDCWD)
    }

    /// The same; `path` begins at the open folder `start`.
    package static func remove(_ path: [UInt8], in start: CInt) throws(RemovalError) {
        let nameStart = path.lastIndex(of: UInt8(ascii: "/")).map { $0 + 1 } ?? 0
        let (place, name) = (Array(path[..<nameStart]), Array(path[nameStart...]))
        guard !path.contains(0), !noNames.contains(name) else {
            throw RemovalError(path: path, code: .invalidArgument)
        }
        let top: OpenFolder
        do throws(Errno) {
            if try OpenFolder.remove(text(path), in: start) { return }
            top = try OpenFolder(at: text(place.isEmpty ? [UInt8(ascii: ".")] : place), from: start)
        } catch {
            switch error {
            case .noSuchFileOrDirectory, .notDirectory: return
            default: throw RemovalError(path: path, code: error)
            }
        }
        var descent = TreeDescent(to: text(name), in: top, place: place)
        try descent.removeAll()
    }

    /// They stand for the folder itself, or for the one above.
    private static let noNames = ["", ".", ".."].map { Array($0.utf8) }

    private static func text(_ bytes: [UInt8]) -> [CChar] { bytes.map { CChar(bitPattern: $0) } + [0] }
}
