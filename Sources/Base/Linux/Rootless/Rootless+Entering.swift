// Entering a user namespace that maps the user's subordinate IDs, and what a host lacks for that.
import CLinux
import Glibc
import Synchronization

extension Rootless {
    private static let fileBytesMax = 64 << 20
    private static let mapTimeout = Duration.seconds(30)

    /// Makes this process root of a new user namespace. It must have one thread. After a failure, which `problem` gives,
    /// the process is as it was.
    package static func enter(root: Root = .user) {
        let result = Result { () throws(HostProblem) in try createAndEnter(root) }
        state.withLock { $0 = result }
    }

    private static func createAndEnter(_ root: Root) throws(HostProblem) -> Rootless {
        guard let user = UserAccount(id: geteuid()) else {
            throw HostProblem(
                cause: "the user \(geteuid()) has no account, and so no subordinate IDs",
                cure: "create one with useradd, which assigns them")
        }
        func map(own: UInt32, _ path: String) throws(HostProblem) -> (ids: IDMap, words: [String]) {
            let all = try IDMap(own: own, user: user, text: text(of: path), path: path)
            guard root == .subordinate else { return (all, all.words) }
            return (all.subordinate, all.subordinate.words + ["\(asideID)", "\(own)", "1"])
        }
        let users = try map(own: user.id, "/etc/subuid")
        let groups = try map(own: getegid(), "/etc/subgid")
        let programs = (users: try program("newuidmap"), groups: try program("newgidmap"))
        let holder = linux_start_namespace_holder()
        guard holder > 0 else { throw namespaceProblem(-holder) }
        defer { linux_end_namespace_holder(holder) }
        try write(users.words, to: holder, with: programs.users)
        try write(groups.words, to: holder, with: programs.groups)
        do {
            let namespace = try Kernel.open(try FileName("/proc/\(holder)/ns/user"), flags: O_RDONLY)
            defer { withExtendedLifetime(namespace) {} }
            // Steps must pass through a node's directory, which the user's runtime directory does not allow.
            let state = root == .user ? stateDirectory(of: user) : "/dev/shm/weft-\(users.ids.extents[0].outside)"
            let server = Handle(owning: try Kernel.checkShim(linux_start_spawn_server(), "start", "a process"))
            try Kernel.checkShim(linux_enter_user_namespace(namespace.raw), "enter", "the user namespace")
            if root == .subordinate {
                try Kernel.checkShim(linux_become_root(), "become root of", "the user namespace")
            }
            return Rootless(
                root, user: user, users: users.ids, groups: groups.ids, stateDirectory: state, spawnServer: server)
        } catch {
            throw HostProblem(cause: "\(error)", cure: "check that /proc is mounted, and the limit on processes")
        }
    }

    /// After `su`, XDG_RUNTIME_DIR is still the other user's.
    private static func stateDirectory(of user: UserAccount) -> String {
        let setting = Command.inheritedEnvironment().first { $0.hasPrefix("XDG_RUNTIME_DIR=/") }
        let candidates = [setting.map { String($0.drop { $0 != "/" }) }, user.runtimeDirectory].compactMap { $0 }
        let own = candidates.first { (try? Kernel.status(of: Handle.open(path: $0)))?.owner == user.id }
        return own.map { $0 + "/weft" } ?? "/dev/shm/weft-\(user.id)"
    }

    /// Empty for a file that is missing or unreadable.
    private static func text(of path: String) -> String {
        let bytes = try? Kernel.readAll(Kernel.open(FileName(path), flags: O_RDONLY | O_NONBLOCK), limit: fileBytesMax)
        return String(decoding: bytes ?? [], as: UTF8.self)
    }

    private static func program(_ name: String) throws(HostProblem) -> String {
        let searchPath = (Command.searchPath(of: Command.inheritedEnvironment()) ?? "") + ":/usr/bin:/bin"
        guard let path = Command.find(name, in: searchPath) else {
            throw HostProblem(cause: "\(name) is not installed", cure: "install it (apt-get install uidmap)")
        }
        return path
    }

    private static func write(_ words: [String], to holder: pid_t, with program: String) throws(HostProblem) {
        var output: [UInt8] = []
        do {
            let command = Command([program, "\(holder)"] + words, environment: [], .sameGroup)
            let end = try ChildProcess(command, output: .pipe, errors: nil).watch(timeout: mapTimeout) { _, bytes in
                output = (output + bytes).suffix(1_024)
            }
            if end.status == .exited(0) { return }
            if output.isEmpty { output = Array(end.status.text.utf8) }
        } catch { output = Array("\(error)".utf8) }
        let reason = String(decoding: output, as: UTF8.self).split(separator: "\n").joined(separator: "; ")
        throw HostProblem(
            cause: "\(program) failed (\(reason))",
            cure: text(of: "/proc/self/status").contains("NoNewPrivs:\t1")
                ? "run weft without no_new_privs, under which that program cannot gain its privileges"
                : "check that it is setuid root and that your primary group is that of your account; a container "
                    + "needs CAP_SETUID, CAP_SETGID and the subordinate IDs")
    }

    private static func namespaceProblem(_ code: Int32) -> HostProblem {
        let settings = [
            ("user/max_user_namespaces", "0", "15000"), ("kernel/unprivileged_userns_clone", "0", "1"),
            ("kernel/apparmor_restrict_unprivileged_userns", "1", "0"),
        ]
        let setting = settings.first { path, forbidding, _ in text(of: "/proc/sys/" + path) == forbidding + "\n" }
        return HostProblem(
            cause: "this host does not let a user create user and mount namespaces (\(SystemError.text(code)))",
            cure: setting.map { path, _, allowing in
                "allow them with sysctl \(path.replacing("/", with: "."))=\(allowing)"
            }
                ?? "in a container, allow unshare and mount in its seccomp and AppArmor profiles")
    }
}
