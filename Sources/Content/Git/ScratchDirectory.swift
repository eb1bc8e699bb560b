// A folder for a few files of one operation, only for this user, or for the one who runs git.
import Glibc
import Linux
import SystemPackage

// Safety: mkdtemp(3) gets a buffer of this call.

struct ScratchDirectory {
    let path: FilePath
    private let owner: RepositoryOwner?

    init(for owner: RepositoryOwner? = nil) throws(GitError) {
        let base = unsafe getenv("TMPDIR").map { unsafe String(cString: $0) } ?? ""
        var template = Array(((base.isEmpty ? "/tmp" : base) + "/weft-git-XXXXXX").utf8CString)
        guard unsafe mkdtemp(&template) != nil else {
            throw GitError.system(
                operation: "creating a temporary directory", path: base.isEmpty ? "/tmp" : base,
                code: Errno(rawValue: errno))
        }
        path = FilePath(String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self))
        self.owner = owner
        try owner?.take(path)
    }

    func makeFolder(_ name: String) throws(GitError) {
        let folder = path.appending(name)
        guard unsafe mkdir(folder.string, 0o700) == 0 else {
            throw .system(operation: "creating the directory", path: folder.string, code: Errno(rawValue: errno))
        }
        try owner?.take(folder)
    }

    /// Removes it with all that it holds.
    func remove() { try? TreeRemoval.remove(path) }
}
