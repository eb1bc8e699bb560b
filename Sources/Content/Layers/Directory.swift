// A directory of a layer: a handle, and the path by which errors name it. No call follows a link in the last component.
import Glibc
package import Linux
package import SystemPackage

// Safety: C strings live for one call.

package struct Directory {
    let handle: Handle
    /// Where it was found, for messages only.
    let place: [UInt8]

    static let slash = UInt8(ascii: "/")
    static let dot = UInt8(ascii: ".")
    private static let openFlags = O_RDONLY | O_DIRECTORY

    private init(_ handle: Handle, place: [UInt8]) {
        self.handle = handle
        self.place = place
    }

    /// Opens the directory at `path`, whose own links are followed.
    package init(_ path: FilePath) throws(LayerError) {
        place = Array(path.string.utf8)
        do { handle = try Kernel.open(FileName(bytes: place), flags: Self.openFlags) } catch {
            throw .system(action: "open", path: path.string, code: error.reason)
        }
    }

    /// A second owner of the directory that `descriptor` has open.
    package init(duplicating descriptor: FileDescriptor) throws(LayerError) {
        place = [Self.slash]
        do { handle = try Kernel.openDirectory(.itself, at: .duplicate(of: descriptor)) } catch {
            throw .system(action: "open", path: "the root directory", code: error.reason)
        }
    }

    /// Opens the subdirectory `name`; a link or anything else is an error.
    package func child(_ name: [UInt8]) throws(LayerError) -> Directory {
        do {
            return Directory(
                try Kernel.openDirectory(FileName(bytes: name), at: handle), place: place + [Self.slash] + name)
        } catch { throw failure("open", name, error) }
    }

    /// The directory at `path` below this one, links resolved as if this were `/`. Nil when there is none.
    package func inside(_ path: [UInt8], followingLast: Bool = true) throws(LayerError) -> Directory? {
        let flags = Self.openFlags | (followingLast ? 0 : O_NOFOLLOW)
        do {
            let found = try Kernel.open(
                path.isEmpty ? .itself : FileName(bytes: path), at: handle, flags: flags, .inRoot)
            return Directory(found, place: place + [Self.slash] + path)
        } catch {
            switch error.reason {
            case .noSuchFileOrDirectory, .notDirectory: return nil
            case .tooManySymbolicLinkLevels where !followingLast: return nil
            default: throw failure("open directory", path, error)
            }
        }
    }

    /// The directory above, if it still is the one with `identity`.
    func parent(expecting identity: FileStatus.Identity) throws(LayerError) -> Directory {
        let above: Handle
        do { above = try Kernel.openDirectory(.parent, at: handle) } catch {
            throw failure("open the parent directory of", [], error)
        }
        let parent = Directory(above, place: Array(place[..<(place.lastIndex(of: Self.slash) ?? 0)]))
        guard try parent.status().identity == identity else {
            throw .unfit(path: PathText.printable(place), reason: "it was moved while it was being read")
        }
        return parent
    }

    /// Status of the directory itself.
    package func status() throws(LayerError) -> FileStatus {
        do { return try Kernel.status(of: handle) } catch { throw failure("stat", [], error) }
    }

    /// Nil when there is no `name`.
    package func status(of name: [UInt8]) throws(LayerError) -> FileStatus? {
        do { return try Kernel.status(FileName(bytes: name), at: handle) } catch { throw failure("stat", name, error) }
    }

    /// Names in it, `.` and `..` left out, in no order.
    package func names(atMost countMax: Int64 = .max) throws(LayerError) -> [[UInt8]] {
        try entries(atMost: countMax).map(\.name)
    }

    func entries(atMost countMax: Int64) throws(LayerError) -> [DirectoryEntry] {
        let count = Int(max(0, countMax))
        let entries: [DirectoryEntry]
        do { entries = try Kernel.entries(in: handle, stoppingAfter: count) } catch { throw failure("list", [], error) }
        guard entries.count <= count else {
            throw .exceeded(limit: "the number of files", allowed: countMax, entry: text(entries[count].name))
        }
        return entries
    }

    func failure(_ action: String, _ name: [UInt8], _ error: SystemError) -> LayerError {
        LayerError(error, action: action, path: text(name))
    }

    func text(_ name: [UInt8]) -> String { Self.text(place, name) }

    static func text(_ folder: [UInt8], _ name: [UInt8]) -> String {
        PathText.printable(name.isEmpty ? folder : folder + [slash] + name)
    }
}

/// Gives `body` the name as a C string; `name` holds no NUL, since it comes from one.
func withName<Result>(_ name: [UInt8], _ body: (UnsafePointer<CChar>) throws -> Result) rethrows -> Result {
    var text = name
    text.append(0)
    return try unsafe text.withUnsafeBytes { bytes in
        let characters = unsafe bytes.assumingMemoryBound(to: CChar.self)
        guard let start = characters.baseAddress else { preconditionFailure("a C string has its NUL") }
        return try unsafe body(start)
    }
}
