// Paths of a Dockerfile, resolved without looking at any disk.
import GoCompat

package enum PathText {
    /// `path` as seen from `directory`, absolute and cleaned; `..` stops at the root.
    package static func absolute(_ path: String, from directory: String) -> String {
        GoPath.clean(path.utf8.first == slash ? path : "/" + directory + "/" + path)
    }

    /// Cleaned, relative to the root it is meant in: `/a/../b/` is `b`; the root itself is `.`.
    package static func relative(_ path: String) -> String { GoPath.belowRoot(path) }

    /// What WORKDIR leaves in the configuration: an absolute path exactly as it was written, `//a/` too; a relative one
    /// joined to the directory before and cleaned.
    package static func workingDirectory(_ path: String, from directory: String) -> String {
        if path.utf8.first == slash { return path }
        return path.isEmpty && directory.utf8.first == slash ? directory : absolute(path, from: directory)
    }

    private static let slash = UInt8(ascii: "/")
}
