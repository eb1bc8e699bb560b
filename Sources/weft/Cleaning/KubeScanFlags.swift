// Which clusters a cleanup scans for images in use; names and environment forms are werf's.
import ArgumentParser
import Kubernetes
import WerfFlags

struct KubeScanFlags: ParsableArguments {
    @Flag(help: "Do not scan Kubernetes for images in use.")
    var withoutKube = false

    @Option(
        help: ArgumentHelp(
            "Scan only this kubeconfig context (default: all); may be repeated. --kube-context does the same.",
            valueName: "name"))
    var scanContextOnly: [String] = []

    @Flag(help: "Scan only the namespace of each context that has one.")
    var scanContextNamespaceOnly = false

    @Option(help: ArgumentHelp("Scan only this namespace, in each context; may be repeated.", valueName: "name"))
    var kubeScanNamespaces: [String] = []

    @Option(
        help: ArgumentHelp(
            "Kubernetes API server to scan, beside those of the kubeconfig; may be repeated.", valueName: "url"))
    var kubeApiServer: [String] = []

    @Option(
        help: ArgumentHelp("Bearer token for --kube-api-server, or for contexts without a login.", valueName: "token"))
    var kubeToken: String?

    @Option(help: ArgumentHelp("File with the bearer token for Kubernetes.", valueName: "path"), completion: .file())
    var kubeTokenPath: String?

    @Option(help: ArgumentHelp("CA certificate of the Kubernetes API server, base64-encoded.", valueName: "text"))
    var kubeCaData: String?

    @Flag(help: "Skip verification of the Kubernetes API server's TLS certificate.")
    var skipTlsVerifyKube = false

    static let environment: [EnvironmentFlag] = [
        EnvironmentFlag("--without-kube", .isSet), EnvironmentFlag("--scan-context-only", .text),
        EnvironmentFlag("--scan-context-namespace-only", .isSet), EnvironmentFlag("--kube-scan-namespaces", .list),
        EnvironmentFlag("--kube-api-server", .text), EnvironmentFlag("--kube-token", .text),
        EnvironmentFlag("--kube-token-path", .text), EnvironmentFlag("--kube-ca-data", .text),
        EnvironmentFlag("--skip-tls-verify-kube", .isSet),
    ]

    /// `others` for a command that scans. WERF_KUBE_CONTEXT says where to deploy: as in werf, it narrows no scan.
    static func environment(with others: [EnvironmentFlag]) -> [EnvironmentFlag] {
        others.filter { $0.flag != "--kube-context" } + environment
            + [EnvironmentFlag("--kube-context", .text, "WERF_SCAN_CONTEXT_ONLY")]
    }

    /// Nil with --without-kube.
    func options(_ repo: RepoFlags) throws -> ScanOptions? {
        guard !withoutKube else { return nil }
        if !scanContextOnly.isEmpty, !Set(repo.kubeContext).isSubset(of: scanContextOnly) {
            throw ValidationError(
                "--scan-context-only (or WERF_SCAN_CONTEXT_ONLY) and --kube-context name different contexts: use one")
        }
        var options = ScanOptions()
        options.scanContextOnly = scanContextOnly.isEmpty ? repo.kubeContext : scanContextOnly
        options.scanContextNamespaceOnly = scanContextNamespaceOnly
        options.kubeScanNamespaces = kubeScanNamespaces
        options.kubeAPIServer = kubeApiServer
        options.kubeToken = kubeToken
        options.kubeTokenPath = kubeTokenPath
        options.kubeCAData = kubeCaData
        options.skipTLSVerifyKube = skipTlsVerifyKube
        return options
    }
}
