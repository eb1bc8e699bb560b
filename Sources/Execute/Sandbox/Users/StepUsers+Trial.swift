// Whether this host can give steps users of their own: tried, not guessed from versions.
import Glibc
import Linux

extension StepUsers {
    /// Makes a file through an overlay as steps do, and looks at its owner on disk. `folder` is left as it was. Throws
    /// what this host lacks. Blocks for some milliseconds.
    package static func trial(_ map: UserMap, in folder: String) throws {
        let path = folder + "/users-\(getpid())"
        try Kernel.makeDirectory(try FileName(path), at: Kernel.workingDirectory, mode: 0o700)
        defer { try? Kernel.removeTree(try FileName(path)) }
        for name in ["/files", "/files/lower", "/files/upper", "/files/work", "/merged"] {
            try Kernel.ensureDirectory(path + name)
        }
        let users = try StepUsers(map, of: path + "/files", at: path + "/seen")
        defer { users.end() }
        try users.tryOverlay(path)
        try users.tryProcesses()
    }

    private func tryOverlay(_ path: String) throws {
        let writable = Overlay.Writable(upper: path + "/files/upper", work: path + "/files/work")
        var overlay = Overlay(lower: [path + "/files/lower"], writable: writable)
        overlay.users = self
        do {
            try overlay.mount(at: path + "/merged")
        } catch {
            throw SandboxError.host("cannot mount an overlay on ID-mapped layers: \(error) (requires Linux 5.19)")
        }
        defer { try? Overlay.unmount(path + "/merged") }
        try acting { try Kernel.writeFile(try FileName(path + "/merged/file"), [], mode: 0o600) }
        let made = try Kernel.status(try FileName(path + "/files/upper/file"), at: Kernel.workingDirectory)
        guard made?.owner == 0, made?.group == 0 else {
            throw SandboxError.host("files that a step's root user creates in \(path) are not owned by root on disk")
        }
    }

    /// In some containers /proc is partly covered, and the kernel then lets no user namespace have one of its own.
    private func tryProcesses() throws {
        guard let unshare = Runtime.find("unshare", searchPath: nil) else { return }
        let answer = try ChildProcess.run(
            [unshare, "--user", "--map-root-user", "--mount", "--pid", "--fork", "--mount-proc", "/bin/true"])
        guard answer.code == 0 else {
            throw SandboxError.host("cannot mount /proc in a user namespace: \(answer.text.prefix(300))")
        }
    }
}
