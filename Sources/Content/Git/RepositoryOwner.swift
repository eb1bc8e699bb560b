// As whom git runs: what a repository's configuration calls (filters, ssh) gets the rights of its owner, never root's.
import Glibc
import Linux
import SystemPackage

// Safety: paths are passed to system calls for the length of the call only.

/// The user whom a folder belongs to, where this process is root and the folder is not.
struct RepositoryOwner: Sendable {
    let user: uid_t
    let group: gid_t
    private let name: String?
    private let home: String?

    /// Nil where git runs as who calls.
    init?(of folder: FilePath) {
        var status = stat()
        guard UserAccount.effectiveID == 0, unsafe stat(folder.string, &status) == 0, status.st_uid != 0 else {
            return nil
        }
        user = status.st_uid
        group = status.st_gid
        let account = UserAccount(id: user)
        name = account?.name
        home = account?.home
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
        UserAccount.shared(of: variables) + variables.filter { $0.hasPrefix("GIT_ALLOW_PROTOCOL=") }
            + ["HOME=\(home ?? "/nonexistent")"]
    }

    func calledSudo(_ environment: [String]) -> Bool { environment.contains("SUDO_UID=\(user)") }

    /// Under the owner's own sudo all of them; otherwise only an SSH agent that is the owner's.
    func remoteVariables(_ variables: [String], callersEnvironment: [String]) -> [String] {
        if calledSudo(callersEnvironment) { return variables }
        return variables.filter { variable in
            var status = stat()
            let socket = String(variable.drop { $0 != "=" }.dropFirst())
            return unsafe variable.hasPrefix("SSH_AUTH_SOCK=") && stat(socket, &status) == 0 && status.st_uid == user
        }
    }

    /// By descriptor, for a file in one of the owner's directories: a path there could be swapped for a link.
    func take(_ file: FileDescriptor) { _ = fchown(file.rawValue, user, group) }

    /// Files and folders that git is to work in for the owner.
    func take(_ path: FilePath) throws(GitError) {
        guard unsafe chown(path.string, user, group) == 0 else {
            throw .system(operation: "changing the owner", path: path.string, code: Errno(rawValue: errno))
        }
    }
}
