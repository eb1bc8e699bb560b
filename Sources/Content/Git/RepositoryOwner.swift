// As whom git runs: what a repository's configuration calls (filters, ssh) gets the rights of its owner, never root's.
import Glibc
import SystemPackage

// Safety: passwd(5) entries point into a buffer of the call that asks for them.

/// The user whom a folder belongs to, where this process is root and the folder is not.
struct RepositoryOwner: Sendable {
    /// Bytes of one entry of passwd, as glibc wants them at most.
    private static let entryMax = 16 * 1_024

    let user: uid_t
    let group: gid_t
    private let name: String?
    private let home: String?

    /// Nil where git runs as who calls.
    init?(of folder: FilePath) {
        var status = stat()
        guard geteuid() == 0, unsafe stat(folder.string, &status) == 0, status.st_uid != 0 else { return nil }
        (user, group) = (status.st_uid, status.st_gid)
        var entry = unsafe passwd()
        var buffer = [CChar](repeating: 0, count: Self.entryMax)
        var found: UnsafeMutablePointer<passwd>?
        let code = unsafe getpwuid_r(user, &entry, &buffer, buffer.count, &found)
        let isKnown = unsafe code == 0 && found != nil
        name = isKnown ? unsafe String(cString: entry.pw_name) : nil
        home = isKnown ? unsafe String(cString: entry.pw_dir) : nil
    }

    /// As chown(1) takes it.
    var text: String { name ?? "\(user)" }

    /// What setpriv(1) is given before the program that it becomes. A user of whom this host knows nothing, as in a
    /// container, has no groups but one.
    var arguments: [String] {
        ["--reuid=\(text)", "--regid=\(group)", name == nil ? "--clear-groups" : "--init-groups"]
    }

    /// The caller's variables may hold secrets that are not the owner's to see.
    func environment(_ variables: [String]) -> [String] {
        let shared: Set<Substring> = [
            "PATH", "TMPDIR", "TZ", "SSL_CERT_FILE", "SSL_CERT_DIR", "http_proxy", "https_proxy", "no_proxy",
            "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "ALL_PROXY",
        ]
        return variables.filter { shared.contains($0.prefix { $0 != "=" }) } + ["HOME=\(home ?? "/nonexistent")"]
    }

    /// Files and folders that git is to work in for the owner.
    func take(_ path: FilePath) throws(GitError) {
        guard unsafe chown(path.string, user, group) == 0 else {
            throw .system(operation: "changing the owner", path: path.string, code: Errno(rawValue: errno))
        }
    }
}
