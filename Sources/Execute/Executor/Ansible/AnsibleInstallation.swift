// Finds the host's Ansible where the packages of Debian and Ubuntu put it.
package import Linux
import SystemPackage

/// `AnsibleInstallation` holds the paths of the host's Python and Ansible. Both existed when `find` returned it.
package struct AnsibleInstallation: Sendable {
    /// For example `/usr/bin/python3.11`.
    let interpreter: FilePath
    let standardLibrary: FilePath
    /// The directory of Python's Debian packages.
    let packages: FilePath
    /// Debian packages that only some modules need, and that are not installed.
    package let missingPackages: [String]

    /// Only looks at files. `root` is the directory that holds `usr`.
    package static func find(root: String = "/") throws(HostProblem) -> AnsibleInstallation {
        let usr = FilePath(root).appending("usr")
        let packages = usr.appending("lib/python3/dist-packages")
        guard exists(packages.appending("ansible/cli/playbook.py")),
            let interpreter = try? Kernel.realPath(usr.appending("bin/python3")), let name = interpreter.lastComponent,
            exists(usr.appending("lib/\(name)/os.py"))
        else {
            throw HostProblem(
                cause: "Ansible stages need the package ansible-core, which is not installed on this host",
                cure: "install it (apt-get install ansible-core)")
        }
        let optional = [("ansible", "ansible_collections/community/general"), ("python3-apt", "apt/cache.py")]
        return AnsibleInstallation(
            interpreter: interpreter, standardLibrary: usr.appending("lib/\(name)"), packages: packages,
            missingPackages: optional.filter { !exists(packages.appending($0.1)) }.map(\.0))
    }

    static func exists(_ path: FilePath) -> Bool { (try? Kernel.realPath(path)) != nil }
}
