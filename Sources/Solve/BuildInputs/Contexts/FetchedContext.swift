// A build context with Docker's rules that this host has: in a directory or in a commit.

package import Git
package import GoCompat
package import SystemPackage

package enum FetchedContext: Sendable {
    case directory(FilePath)
    case commit(CommitListing)

    package func spec(ignore: IgnorePatterns) -> DirectorySpec {
        switch self {
        case .directory(let root): DirectorySpec(root, ignore: ignore)
        case .commit(let listing): DirectorySpec(listing, ignore: ignore)
        }
    }

    /// Nil when there is no such file. Links are followed as long as they stay in the context.
    package func read(_ path: String) throws -> [UInt8]? {
        switch self {
        case .directory(let root): try GitProjectFiles(directory: root).read(path)
        case .commit(let listing): try listing.read(path)
        }
    }
}
