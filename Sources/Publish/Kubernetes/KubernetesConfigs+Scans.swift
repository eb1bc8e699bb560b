// Chooses the clusters and namespaces that a cleanup scans, as werf does.

/// The values of werf's flags of the same names.
package struct ScanOptions: Sendable {
    package var scanContextOnly: String?
    package var scanContextNamespaceOnly = false
    package var kubeScanNamespaces: [String] = []
    package var kubeAPIServer: String?
    package var kubeToken: String?
    package var kubeTokenPath: String?
    package var kubeCAData: String?
    package var skipTLSVerifyKube = false

    package init() {}

    fileprivate func namespaces(ofContext own: String?) -> [String] {
        guard kubeScanNamespaces.isEmpty else { return kubeScanNamespaces }
        return scanContextNamespaceOnly ? own.map { [$0] } ?? [] : []
    }

    fileprivate func override(_ cluster: inout Kubeconfig.Cluster, _ user: inout Kubeconfig.User) {
        if let kubeCAData { cluster.authority = .base64(kubeCAData) }
        if skipTLSVerifyKube { cluster.skipsVerification = true }
        if kubeToken != nil || kubeTokenPath != nil { (user.token, user.tokenFile) = (kubeToken, kubeTokenPath) }
    }
}

extension KubernetesConfigs {
    /// werf's name for the cluster of the pod that it runs in.
    private static let podContext = "inClusterContext"

    /// At least one. `context` plays no part: WERF_KUBE_CONTEXT says where to deploy, and must not narrow a scan.
    package func scans(_ options: ScanOptions) throws -> [ClusterScan] {
        if base64 == nil, let missing = pathList.first(where: { !isFile($0) }) {
            throw KubernetesError("the kubeconfig \(missing) is missing, so its clusters cannot be scanned")
        }
        var scans = try chosen(nil).map { try contexts(of: $0, named: $1, options) } ?? []
        if let server = options.kubeAPIServer {
            var (cluster, user) = (Kubeconfig.Cluster(server: server), Kubeconfig.User())
            options.override(&cluster, &user)
            do {
                scans.append(try scan(server, nil, KubernetesAccess(cluster, user, read: read), options))
            } catch { throw KubernetesError("--kube-api-server: \(error)") }
        }
        guard scans.isEmpty else { return scans }
        guard let pod = try KubernetesAccess(podWith: environment, read: read) else {
            throw KubernetesError(
                "no Kubernetes context to scan for images in use: specify a kubeconfig with --kube-config or "
                    + "KUBECONFIG, or put it at \(usual); if no cluster uses these images, pass --without-kube")
        }
        if let only = options.scanContextOnly, only != Self.podContext {
            throw KubernetesError("there is no kubeconfig with the context \"\(only)\"")
        }
        return [try scan(Self.podContext, options.scanContextNamespaceOnly ? podNamespace() : nil, pod, options)]
    }

    private func contexts(of config: Kubeconfig, named name: String, _ options: ScanOptions) throws -> [ClusterScan] {
        do {
            guard config.unreadableContextCount == 0 || options.scanContextOnly != nil else {
                throw KubernetesError("an entry of `contexts` lacks `name` or `context`, or repeats a name")
            }
            return try (options.scanContextOnly.map { [$0] } ?? config.contexts.keys.sorted()).map { context in
                var (cluster, user) = try config.choice(context)
                // With --kube-api-server the credentials of the flags are that server's.
                if options.kubeAPIServer == nil { options.override(&cluster, &user) }
                do {
                    let access = try KubernetesAccess(cluster, user, read: read)
                    return try scan(context, config.contexts[context]?.namespace, access, options)
                } catch { throw KubernetesError("context \"\(context)\": \(error)") }
            }
        } catch { throw KubernetesError("the kubeconfig \(name): \(error)") }
    }

    private func podNamespace() throws -> String {
        String(decoding: try read(KubernetesAccess.serviceAccount + "namespace"), as: UTF8.self)
            .filter { !$0.isWhitespace }
    }

    private func scan(
        _ context: String, _ namespace: String?, _ access: KubernetesAccess, _ options: ScanOptions
    ) throws -> ClusterScan {
        try ClusterScan(
            context: context, namespaces: options.namespaces(ofContext: namespace), access: access,
            environment: environment)
    }
}
