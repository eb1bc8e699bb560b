// A user of this host, and how root runs a program as that user.
import Glibc

// Safety: passwd(5) entries point into a buffer of the call that asks for them.

package struct UserAccount: Equatable, Sendable {
    package let id: UInt32
    package let group: UInt32
    package let name: String
    package let home: String

    /// Bytes of one entry of passwd, as glibc wants them at most.
    private static let entryMax = 16 * 1_024

    /// On the host: a rootless process is root only in its own namespace.
    package static var effectiveID: UInt32 { Rootless.current?.user.id ?? geteuid() }

    package init(id: UInt32, group: UInt32, name: String, home: String) {
        self.id = id
        self.group = group
        self.name = name
        self.home = home
    }

    /// Nil when this host knows no such user.
    package init?(id: UInt32) { self.init(id: id, orName: "") }

    /// The user who called sudo. Nil unless this process is root and that user is not.
    package init?(sudoCallerIn environment: [String: String]) {
        let id = environment["SUDO_UID"].flatMap { UInt32($0) }
        let name = environment["SUDO_USER"]
        guard Self.effectiveID == 0, id != nil || name != nil else { return nil }
        self.init(id: id, orName: name ?? "")
        guard self.id != 0 else { return nil }
    }

    private init?(id: UInt32?, orName name: String) {
        var entry = unsafe passwd()
        var buffer = [CChar](repeating: 0, count: Self.entryMax)
        let account: UserAccount? = unsafe buffer.withUnsafeMutableBufferPointer { buffer in
            guard let start = buffer.baseAddress else { return nil }
            var found: UnsafeMutablePointer<passwd>?
            let code =
                if let id {
                    unsafe getpwuid_r(id, &entry, start, buffer.count, &found)
                } else {
                    unsafe getpwnam_r(name, &entry, start, buffer.count, &found)
                }
            guard unsafe code == 0 && found != nil else { return nil }
            return unsafe UserAccount(
                id: entry.pw_uid, group: entry.pw_gid, name: String(cString: entry.pw_name),
                home: String(cString: entry.pw_dir))
        }
        guard let account else { return nil }
        self = account
    }

    /// Where systemd keeps the sockets and logins of the user's session.
    package var runtimeDirectory: String { "/run/user/\(id)" }

    /// Those of root's `variables` that another user may see: the rest may hold secrets.
    package static func shared(of variables: [String]) -> [String] {
        let names: Set<Substring> = [
            "PATH", "TMPDIR", "TZ", "SSL_CERT_FILE", "SSL_CERT_DIR", "http_proxy", "https_proxy", "no_proxy",
            "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "ALL_PROXY",
        ]
        return variables.filter { names.contains($0.prefix { $0 != "=" }) }
    }

    /// `program` as this user, through setpriv(1). sudo resets PATH, so the user's usual directories are searched too.
    package func command(_ program: String, _ arguments: [String]) throws(CommandError) -> Command {
        let inherited = Self.shared(of: Command.inheritedEnvironment())
        let own = (Command.searchPath(of: inherited) ?? "") + ":/usr/bin:/bin"
        let searchPath = "\(own):\(home)/.local/bin:\(home)/bin"
        guard let path = Command.find(program, in: searchPath) else { throw .notFound }
        guard let setpriv = Command.find("setpriv", in: own) else {
            throw .system(SystemError(call: "start", path: "setpriv", code: ENOENT))
        }
        let environment =
            inherited.filter { !$0.hasPrefix("PATH=") } + [
                "PATH=\(searchPath.drop { $0 == ":" })", "HOME=\(home)", "USER=\(name)", "LOGNAME=\(name)",
                "XDG_RUNTIME_DIR=\(runtimeDirectory)", "DBUS_SESSION_BUS_ADDRESS=unix:path=\(runtimeDirectory)/bus",
            ]
        let identity = ["--reuid=\(id)", "--regid=\(group)", "--init-groups"]
        return Command([setpriv] + identity + ["--", path] + arguments, environment: environment, .sameGroup)
    }
}
