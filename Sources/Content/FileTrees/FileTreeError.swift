// What can be wrong with a tree, a glob, or the files of a context.
import GoCompat
package import SystemPackage

package enum FileTreeError: Error, Equatable, CustomStringConvertible {
    /// A pattern that cannot be understood: the pattern, and why.
    case badPattern(String, String)
    case tooManyFiles(limit: Int)
    case tooManyNames(bytesMax: Int)
    case tooDeep(path: String, limit: Int)
    /// A name that no tree may have (`..`, `.git`, a slash), and the folder it stands in.
    case badName(String, folder: String)
    case malformedTree(String, String)
    /// A question led into a submodule that was left out of a listing; whoever made the listing opens it and asks again.
    case submoduleMissing(path: PathBytes)
    case submoduleUnavailable(path: String, reason: String)
    /// A socket, fifo or device: its path and what it is.
    case specialFile(path: String, kind: String)
    case noMatch([String])
    case newlineInName(String)
    case system(operation: String, path: String, code: Errno)
    /// A symbolic link where a folder has to be.
    case throughLink(path: String)
    /// A path of contextAddFiles, from the context's root, at which nothing stands.
    case addedFileMissing(path: String)
    case fileTooLarge(path: String, bytes: Int, limitBytes: Int)
    /// A file that was listed and changed or vanished before it was read.
    case changedWhileRead(path: String)
    /// A file that another host listed with a size, and then sent without bytes.
    case notSent(path: String)

    package var description: String {
        switch self {
        case .badPattern(let pattern, let reason):
            "the pattern \"\(pattern)\" is not valid: \(reason). Escape literal special characters with a backslash."
        case .tooManyFiles(let limit):
            "the tree contains more than \(limit) files. Check that this is the intended build context."
        case .tooManyNames(let bytesMax):
            "the file names in the tree total more than \(bytesMax) bytes. Check that this is the intended build "
                + "context."
        case .tooDeep(let path, let limit):
            "\(path): directories are nested more than \(limit) levels deep."
        case .badName(let name, let folder):
            "the directory \"\(folder)\" contains an entry named \"\(name)\", which is not allowed in a tree."
        case .malformedTree(let id, let reason):
            "the git tree \(id) cannot be read: \(reason). Run `git fsck` for details."
        case .submoduleMissing(let path):
            "the submodule \"\(GoPath.text(path))\" was not read."
        case .submoduleUnavailable(let path, let reason):
            "the submodule \"\(path)\" is not checked out at the commit that is built, and can't be fetched: \(reason) "
                + "A checkout is used instead if there is one: `git submodule update --init --recursive`."
        case .specialFile(let path, let kind):
            "\(path): is a \(kind): only files, directories and links can be hashed and be part of a build context. "
                + "Remove it or ignore it."
        case .noMatch(let globs):
            "no glob matches for globs: \(globs.joined(separator: " ")). No file in the build context matches."
        case .newlineInName(let path):
            "the file name \"\(path)\" contains a line break, so its directory's checksum can't be computed. Rename "
                + "the file."
        case .system(let operation, let path, .noSpace), .system(let operation, let path, .diskQuotaExceeded):
            "\(path): \(operation) failed: no space is left on the disk. Free disk space and build again."
        case .system(let operation, let path, let code):
            "\(path): \(operation) failed: \(code.description)."
        case .throughLink(let path):
            "\(path): goes through a symbolic link, which is not followed here. Use the file's real path."
        case .addedFileMissing(let path):
            "\(path): is listed in contextAddFiles, but was not found in the context directory."
        case .fileTooLarge(let path, let bytes, let limit):
            "\(path): has \(bytes) bytes; the limit for one read is \(limit)."
        case .changedWhileRead(let path):
            "\(path): the file changed while it was read. Run it again."
        case .notSent(let path):
            "\(path): the client listed the file but sent none of its bytes. Make it readable for the client, or list "
                + "it in .dockerignore."
        }
    }
}
