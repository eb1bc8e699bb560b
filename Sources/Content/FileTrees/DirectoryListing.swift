// The files of a build context with Docker's rules, wherever they are kept.
import GoCompat

package protocol DirectoryListing: FileContents {
    /// Of the root itself, as `DiskStatus.modified`.
    var modified: Int64 { get }
    /// What `matcher` matches, and all directories that it leads into, each before what it holds.
    func entries(matching matcher: any PathMatcher, isHashed: Bool) throws -> [DirectoryFiles.Entry]
    /// Nil where no link is, or where the way leads through one.
    func linkTarget(at path: PathBytes) throws -> PathBytes?
}
