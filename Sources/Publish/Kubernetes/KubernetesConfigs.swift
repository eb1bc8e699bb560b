// Finds the kubeconfig that an address or the environment names, in werf's order.

/// Values of werf's flags for Kubernetes; their variables stand for them.
package struct KubernetesConfigs: Sendable {
    package var base64: [String]
    /// Each is one path, or several with colons between.
    package var paths: [String]
    package var context: String?
    /// Looked at when nothing is named.
    package var usual: String
    package var environment: [String: String]
    /// The whole file, bounded.
    package var read: @Sendable (String) throws -> [UInt8]
    package var isFile: @Sendable (String) -> Bool

    package init(
        base64: [String], paths: [String], context: String?, usual: String, environment: [String: String],
        read: @escaping @Sendable (String) throws -> [UInt8], isFile: @escaping @Sendable (String) -> Bool
    ) {
        self.base64 = base64
        self.paths = paths
        self.context = context
        self.usual = usual
        self.environment = environment
        self.read = read
        self.isFile = isFile
    }

    /// For locks. They must be in the cluster where werf holds its own, so the last flag counts, and of the files in it
    /// the first that has a name.
    package func access(_ address: KubernetesAddress) throws -> KubernetesAccess {
        let files = try lockFiles(address.config)
        guard !files.isEmpty else {
            if let (cluster, user) = pod { return try KubernetesAccess(cluster, user, host: host()) }
            throw KubernetesError(
                "no kubeconfig found: specify one in the address (kubernetes://NAMESPACE@/PATH), with --kube-config "
                    + "or KUBECONFIG, or put it at \(usual)")
        }
        let list = KubeconfigList(files)
        let (cluster, user) = try list.merged(address.context ?? context)
        do {
            return try KubernetesAccess(cluster, user, host: host())
        } catch { throw list.failure("\(error)") }
    }

    private func lockFiles(_ named: KubernetesAddress.Config?) throws -> [Kubeconfig] {
        switch named {
        case .data(let text): return [try decoded(text, name: "of the address")]
        case .path(let path): return [try file(path)]
        case nil: break
        }
        if let text = base64.last { return [try decoded(text)] }
        guard let list = paths.last else { return try usualFile() }
        // As kubectl does it: those that are missing are left out.
        let present = split(list).filter(isFile)
        guard !present.isEmpty else { throw KubernetesError("the kubeconfig \(list) is missing") }
        return try present.map(file)
    }

    /// Every kubeconfig that was given.
    func allFiles(warn: (String) -> Void) throws -> [Kubeconfig] {
        guard !base64.isEmpty || !paths.isEmpty else { return try usualFile() }
        var files = try base64.map { try decoded($0) }
        for path in paths.flatMap(split) where !files.contains(where: { $0.name == path }) {
            if isFile(path) {
                files.append(try file(path))
                continue
            }
            let problem = "the kubeconfig \(path) is missing, so its clusters cannot be scanned"
            // A job's image may set KUBECONFIG for other tools; werf ignores it beside an inline config.
            guard !base64.isEmpty, paths.first == environment["KUBECONFIG"], paths.count == 1 else {
                throw KubernetesError(problem)
            }
            warn(problem)
        }
        return files
    }

    /// What Kubernetes gives every pod; nil outside of one.
    var pod: (Kubeconfig.Cluster, Kubeconfig.User)? {
        guard let pod = PodAccount(environment) else { return nil }
        return (.init(server: pod.server, authority: .file(pod.authorityFile)), .init(tokenFile: pod.tokenFile))
    }

    func podNamespace() throws -> String {
        String(decoding: try read(KubernetesAccess.serviceAccount + "namespace"), as: UTF8.self).filter {
            !$0.isWhitespace
        }
    }

    func host() -> KubernetesAccess.Host { .init(environment: environment, read: read) }

    private func split(_ list: String) -> [String] {
        isFile(list) ? [list] : list.split(separator: ":").map(String.init)
    }

    private func usualFile() throws -> [Kubeconfig] { isFile(usual) ? [try file(usual)] : [] }

    private func file(_ path: String) throws -> Kubeconfig {
        let bytes: [UInt8]
        do { bytes = try read(path) } catch { throw KubernetesError("the kubeconfig \(path): \(error)") }
        return try Kubeconfig(bytes, name: path, path: path)
    }

    private func decoded(_ text: String, name: String = "of --kube-config-base64") throws -> Kubeconfig {
        try Kubeconfig(Kubeconfig.Bytes.base64(text).contents(of: "the base64 kubeconfig", read), name: name, path: nil)
    }
}
