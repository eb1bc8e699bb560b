// The `proxies` of Docker's config.json, which Docker's clients give to the steps of every build.
import HTTPClient
import SystemPackage

package enum DockerProxies {
    private static let variables = [
        "httpProxy": "HTTP_PROXY", "httpsProxy": "HTTPS_PROXY", "ftpProxy": "FTP_PROXY", "allProxy": "ALL_PROXY",
        "noProxy": "NO_PROXY",
    ]
    private static let usualDaemon = "unix:///var/run/docker.sock"

    /// By the variables' names in upper case. The entry for the daemon's address comes before `default`. A file that is no
    /// config gives none: whoever needs a login from it reports that.
    package static func read(
        from directory: DockerConfigDirectory, environment: [String: String], warn: (String) -> Void
    ) -> [String: String] {
        // Reading a pipe here would leave nothing for the credentials.
        guard FileSystemCall.isRegularFile(directory.file),
            let root = try? ConfigFile.read(directory.file).map({ bytes throws(ConfigError) in
                try JSONConfig.parse(bytes)
            })
        else { return [:] }
        do throws(ConfigError) {
            let entries = try root.map("proxies")
            guard let entry = entries[environment.nonEmpty("DOCKER_HOST") ?? usualDaemon] ?? entries["default"] else {
                return [:]
            }
            var values: [String: String] = [:]
            for (key, variable) in variables {
                if let value = try entry.string(key), !value.isEmpty { values[variable] = value }
            }
            return values
        } catch {
            warn("\(error.place(in: directory.file.string)): \(error.reason); its proxies are not used")
            return [:]
        }
    }
}
