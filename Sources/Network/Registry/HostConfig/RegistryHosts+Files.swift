// Where a host keeps daemon.json and registries.conf (containers-registries.conf(5) and containers-registries.conf.d(5)).
import HTTPClient
import SystemPackage

extension RegistryHosts {
    private static let dropInsMax = 1_000

    /// A file that can't be used is skipped with a warning: the registries themselves remain.
    ///
    /// - Parameter system: stands for /etc.
    package init(environment: [String: String], system: String = "/etc", warn: (String) -> Void) {
        self.init()
        func read(_ path: String, _ add: ([UInt8]) throws -> Void) {
            do {
                if let bytes = try ConfigFile.read(FilePath(path)) { try add(bytes) }
            } catch {
                let error = error as? ConfigError ?? ConfigError("\(error)")
                warn(
                    "\(error.place(in: path)): \(error.reason); the mirrors and insecure registries in this file are not used"
                )
            }
        }
        read(environment.nonEmpty("WEFT_DOCKER_DAEMON_CONFIG") ?? system + "/docker/daemon.json") {
            try add(daemonConfig: $0)
        }
        for path in Self.registriesConfs(environment, system) { read(path) { try add(registriesConf: $0) } }
    }

    /// Later ones override earlier ones. A user's own file hides the system's, with its drop-ins.
    private static func registriesConfs(_ environment: [String: String], _ system: String) -> [String] {
        func dropIns(_ path: String) -> [String] {
            FileSystemCall.names(in: FilePath(path + ".d"), countMax: dropInsMax).filter { $0.hasSuffix(".conf") }
                .sorted().map { "\(path).d/\($0)" }
        }
        if let named = environment.nonEmpty("CONTAINERS_REGISTRIES_CONF") { return [named] + dropIns(named) }
        let own = environment.home + "/.config/containers/registries.conf"
        if FileSystemCall.exists(FilePath(own)) { return [own] + dropIns(own) }
        let shared = system + "/containers/registries.conf"
        return [shared] + dropIns(shared) + dropIns(own)
    }
}
