// Chooses the clusters and namespaces that a cleanup scans.

/// The values of werf's flags of the same names.
package struct ScanOptions: Sendable {
    package var scanContextOnly: [String] = []
    package var scanContextNamespaceOnly = false
    package var kubeScanNamespaces: [String] = []
    package var kubeAPIServer: [String] = []
    package var kubeToken: String?
    package var kubeTokenPath: String?
    package var kubeCAData: String?
    package var skipTLSVerifyKube = false

    package init() {}

    fileprivate func namespaces(ofContext own: String?) -> [String] {
        guard kubeScanNamespaces.isEmpty else { return kubeScanNamespaces }
        return scanContextNamespaceOnly ? own.map { [$0] } ?? [] : []
    }

    /// The context's own login and CA stay, unless the flags are `meantForIt`.
    fileprivate func applied(to target: ScanTarget, meantForIt: Bool) -> ScanTarget {
        var result = target
        if let kubeCAData, meantForIt || target.cluster.authority == nil {
            result.cluster.authority = .base64(kubeCAData)
        }
        if skipTLSVerifyKube { result.cluster.skipsVerification = true }
        if kubeToken != nil || kubeTokenPath != nil, meantForIt || !target.user.hasLogin {
            result.user.token = kubeToken
            result.user.tokenFile = kubeTokenPath
        }
        return result
    }
}

extension KubernetesConfigs {
    /// werf's name for the cluster of the pod that it runs in.
    private static let podContext = "inClusterContext"

    /// At least one. `context` plays no part: WERF_KUBE_CONTEXT says where to deploy, and must not narrow a scan.
    package func scans(_ options: ScanOptions, warn: (String) -> Void) throws -> [ClusterScan] {
        let targets = try targets(options, warn: warn)
        let host = host()
        return try targets.map { target in
            let isUnique = targets.count { $0.context == target.context } == 1
            do {
                return try ClusterScan(
                    context: isUnique ? target.context : "\(target.context) (\(target.origin))",
                    namespaces: options.namespaces(ofContext: target.namespace),
                    access: KubernetesAccess(target.cluster, target.user, host: host))
            } catch { throw KubernetesError("\(target.origin): context \"\(target.context)\": \(error)") }
        }
    }

    func targets(_ options: ScanOptions, warn: (String) -> Void) throws -> [ScanTarget] {
        let list = KubeconfigList(try allFiles(warn: warn))
        let contexts = try list.targets(only: options.scanContextOnly, besides: options.kubeAPIServer, warn: warn)
        guard options.kubeAPIServer.isEmpty else {
            return try contexts
                + options.kubeAPIServer.map { server in
                    guard server.contains("://") else {
                        throw KubernetesError("--kube-api-server: \"\(server)\" is not an http or https URL")
                    }
                    let target = ScanTarget(
                        context: server, origin: "--kube-api-server", cluster: .init(server: server))
                    return options.applied(to: target, meantForIt: true)
                }
        }
        guard let first = contexts.first else { return [try podTarget(options)] }
        // Variables are set for a whole pipeline, and belong to the context that it deploys to.
        let deployed = environment["WERF_KUBE_CONTEXT"].flatMap { $0.isEmpty ? nil : $0 } ?? list.current
        let values = [
            "WERF_KUBE_TOKEN": options.kubeToken, "WERF_KUBE_TOKEN_PATH": options.kubeTokenPath,
            "WERF_KUBE_CA_DATA": options.kubeCAData,
        ]
        let usesVariables = values.contains { $0.value != nil && $0.value == environment[$0.key] }
        let isDeployed = deployed.map { $0 == first.context } ?? options.scanContextOnly.isEmpty
        return contexts.map {
            options.applied(to: $0, meantForIt: contexts.count == 1 && (isDeployed || !usesVariables))
        }
    }

    private func podTarget(_ options: ScanOptions) throws -> ScanTarget {
        guard let (cluster, user) = pod else {
            throw KubernetesError(
                "no Kubernetes context to scan for images in use: specify a kubeconfig with --kube-config or "
                    + "KUBECONFIG, or put it at \(usual); if no cluster uses these images, pass --without-kube")
        }
        if let only = options.scanContextOnly.first(where: { $0 != Self.podContext }) {
            throw KubernetesError("there is no kubeconfig with the context \"\(only)\"")
        }
        // They may be meant for another cluster, whose images a scan of this one would not keep.
        guard options.kubeToken == nil, options.kubeTokenPath == nil, options.kubeCAData == nil else {
            throw KubernetesError(
                "--kube-token, --kube-token-path or --kube-ca-data (or its WERF_ variable) is set, but names no cluster: "
                    + "add --kube-api-server or a kubeconfig, or remove it to scan this pod's cluster")
        }
        var target = ScanTarget(
            context: Self.podContext, origin: "the pod's service account", cluster: cluster, user: user)
        if options.scanContextNamespaceOnly { target.namespace = try podNamespace() }
        return target
    }
}
