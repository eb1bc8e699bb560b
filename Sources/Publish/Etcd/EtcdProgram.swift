// Where the etcd of this host is.
package import Linux
package import SystemPackage

package enum EtcdProgram {
    /// Searched after PATH, which a service manager or sudo may have cut down.
    private static let usualDirectories = "/usr/local/bin:/usr/bin"

    /// The etcd that a voter starts.
    package static func find(
        searchPath: String? = Command.searchPath(of: Command.inheritedEnvironment())
    ) throws(HostProblem) -> FilePath {
        guard let path = Command.find("etcd", in: (searchPath ?? "") + ":" + usualDirectories) else {
            throw HostProblem(
                cause: "etcd, which a voter runs, is neither on PATH nor in /usr/local/bin or /usr/bin",
                cure: "install it (apt-get install etcd-server), or add its directory to PATH")
        }
        return FilePath(path)
    }
}
