// Chooses the host files that an Ansible stage sees: Python, Ansible, and what the modules of its tasks use.
import Fetching
import Linux
import SystemPackage

extension AnsibleInstallation {
    /// `Extra` lists the Python packages and programs that are mounted only if a task uses one of its modules.
    private struct Extra {
        let modules: [String]
        var packages: [String] = []
        /// Only programs that the host has are mounted. The runner's module.py decides whether they or the image's come
        /// first.
        var programs: [String] = []
    }

    /// Ansible, what it imports, and the optional libraries of its filters.
    private static let corePackages: Set = [
        "ansible", "ansible_core", "ansible_collections", "jinja2", "markupsafe", "yaml", "packaging", "pyparsing",
        "resolvelib", "cryptography", "_cffi_backend", "jmespath", "netaddr", "passlib",
    ]

    private static let extras = [
        Extra(modules: ["apt", "apt_repository", "package"], packages: ["apt", "apt_inst", "apt_pkg", "aptsources"]),
        Extra(modules: ["pip"], packages: ["pkg_resources"]),
        Extra(modules: ["apt_key", "apt_repository"], programs: ["gpg"]),
        Extra(modules: ["unarchive"], programs: ["tar", "gzip", "bzip2", "xz", "zstd", "unzip", "zipinfo"]),
        Extra(modules: ["user"], programs: ["useradd", "usermod", "userdel"]),
        Extra(modules: ["group"], programs: ["groupadd", "groupmod", "groupdel"]),
        Extra(modules: ["getent"], programs: ["getent"]),
    ]

    /// Where those packages keep extension modules.
    private static let extensionDirectories = ["markupsafe", "yaml", "cryptography/hazmat/bindings"]
    private static let programDirectories = "/usr/bin:/usr/sbin:/bin:/sbin"
    private static let certificates: FilePath = "/etc/ssl/certs/ca-certificates.crt"

    /// The host's paths, by their paths below the runner's ROOT. `tasks` are compact JSON.
    func mounts(for tasks: [String]) async throws -> [String: String] {
        // This also matches values, but a value that equals a module's name only adds a needless mount.
        let keys = Set(tasks.flatMap { $0.split(separator: "\"") })
        let extras = Self.extras.filter { $0.modules.contains { keys.contains($0[...]) } }
        let wanted = Self.corePackages.union(extras.flatMap(\.packages))
        // `Jinja2-3.1.2.egg-info` and `apt_pkg.cpython-311-x86_64-linux-gnu.so` belong to their packages.
        let entries = Self.names(in: packages).filter { wanted.contains($0.prefix { !"-.".contains($0) }.lowercased()) }
        var mounts = ["python/bin/python3": interpreter.string]
        mounts["python/lib/" + (standardLibrary.lastComponent?.string ?? "")] = standardLibrary.string
        for name in entries { mounts["packages/" + name] = packages.appending(name).string }

        let directories = [standardLibrary.appending("lib-dynload")] + Self.extensionDirectories.map(packages.appending)
        let files =
            entries.map(packages.appending) + directories.flatMap { Self.names(in: $0).map($0.appending) }
        var libraries = try await SharedLibraries.of(
            interpreter.string, opening: files.filter { $0.extension == "so" }.map(\.string))
        guard let loader = libraries.loader else {
            throw BuildingError("cannot list the libraries of \(interpreter): reinstall the package python3")
        }
        for name in Set(extras.flatMap(\.programs)) {
            guard let path = Command.find(name, in: Self.programDirectories) else { continue }
            if try await libraries.add(program: path) { mounts["programs/" + name] = path }
        }
        mounts["lib/ld.so"] = loader
        for (name, path) in libraries.paths { mounts["lib/" + name] = path }

        let providers = libraries.paths["libcrypto.so.3"].map {
            FilePath($0).removingLastComponent().appending("ossl-modules")
        }
        if let providers, Self.exists(providers) { mounts["lib/ossl-modules"] = providers.string }
        if Self.exists(Self.certificates) { mounts["ca-certificates.crt"] = Self.certificates.string }
        return mounts
    }

    private static func names(in directory: FilePath) -> [String] {
        ((try? Kernel.names(in: Handle.open(path: directory.string))) ?? []).map(\.text)
    }
}
