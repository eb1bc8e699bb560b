// Docker's config.json and daemon.json, and registries.conf: each is used or rejected whole, with a place in the file.
import Images
import Registry

private func checkPlace(_ error: ConfigError, in bytes: [UInt8]) throws(BrokenProperty) {
    let lines = bytes.count { $0 == UInt8(ascii: "\n") } + 1
    try require((1...lines).contains(error.line ?? 1) && !error.reason.isEmpty, "no place: \(error)")
}

func checkCredentials(_ bytes: [UInt8]) throws(BrokenProperty) {
    let config: AuthConfig
    do { config = try AuthConfig(bytes) } catch { return try checkPlace(error, in: bytes) }
    // No key has a slash in its host, so whatever this host gets belongs to another.
    let foreign = (try? config.credential("r.example/a", "b")) ?? config.soleCredential("r.example/a")
    try require(foreign == nil, "a host without an entry gets credentials")
    for host in ["r.example", "docker.io"] {
        let credential = try? config.credential(host, "a/b")
        try require(credential == (try? AuthConfig(bytes).credential(host, "a/b")), "the choice depends on chance")
        guard case .registryToken(let token)? = credential else { continue }
        try require(token.utf8.allSatisfy { $0 > 0x20 }, "a token could end its header")
    }
}

func checkMirrors(_ bytes: [UInt8]) throws(BrokenProperty) {
    let repositories = ["busybox", "team/app", "r.example/a/b"].compactMap { try? RepositoryName($0) }
    for isJSON in [true, false] {
        var mirrors = RegistryHosts()
        do throws(ConfigError) {
            if isJSON { try mirrors.add(daemonConfig: bytes) } else { try mirrors.add(registriesConf: bytes) }
        } catch {
            try checkPlace(error, in: bytes)
            try require(repositories.flatMap(mirrors.mirrors).isEmpty, "a rejected file left mirrors behind")
        }
        for mirror in repositories.flatMap(mirrors.mirrors) {
            let isName = (try? RepositoryName("r.example/" + mirror.repository)) != nil
            try require(isName || mirror.repository.utf8.count > 200, "\(mirror) names no repository")
            let isPlain = (mirror.host + mirror.basePath).utf8.allSatisfy { $0 > 0x20 && !"?#".utf8.contains($0) }
            try require(isPlain && !mirror.host.contains("@"), "\(mirror) is more than a host and a path")
        }
    }
}
