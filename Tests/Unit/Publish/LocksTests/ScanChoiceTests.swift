// Which clusters and namespaces a cleanup scans; no request is sent.
import Foundation
import Testing

@testable import Kubernetes

@Suite struct `Choosing the clusters to scan` {
    private static let config = """
        clusters: [{name: c, cluster: {server: "https://cluster.invalid"}}]
        contexts:
        - {name: prod, context: {cluster: c, namespace: shop}}
        - {name: dev, context: {cluster: c}}
        current-context: prod
        """

    private func scans(
        _ files: [String: String], inPod: Bool = false, _ change: (inout ScanOptions) -> Void = { _ in }
    ) throws -> [String: [String]] {
        let configs = KubernetesConfigs(
            base64: [], paths: [], context: "prod", usual: "/config",
            environment: inPod ? ["KUBERNETES_SERVICE_HOST": "pod.invalid", "KUBERNETES_SERVICE_PORT": "443"] : [:],
            read: { path in
                if path.hasSuffix("/ca.crt") {
                    return Array(try Data(contentsOf: URL(filePath: ClusterCertificates.shared.folder + "/ca.pem")))
                }
                return Array(try #require(files[path]).utf8)
            }, isFile: { files[$0] != nil })
        var options = ScanOptions()
        change(&options)
        return Dictionary(
            uniqueKeysWithValues: try configs.scans(options, warn: { _ in }).map { ($0.context, $0.namespaces) })
    }

    @Test func `takes every context, and all namespaces of one that names none`() throws {
        let files = ["/config": Self.config]
        #expect(try scans(files, inPod: true) == ["prod": [], "dev": []])
        #expect(try scans(files) { $0.scanContextNamespaceOnly = true } == ["prod": ["shop"], "dev": []])
        #expect(
            try scans(files) { $0.kubeAPIServer = ["https://a.invalid"] }.keys.sorted() == [
                "dev", "https://a.invalid", "prod",
            ])
    }

    @Test func `takes the pod's cluster without a kubeconfig`() throws {
        let files = [KubernetesAccess.serviceAccount + "namespace": "jobs\n"]
        #expect(try scans(files, inPod: true) == ["inClusterContext": []])
        #expect(try scans(files, inPod: true) { $0.scanContextNamespaceOnly = true } == ["inClusterContext": ["jobs"]])
        #expect(throws: KubernetesError.self) { try scans(files, inPod: true) { $0.scanContextOnly = ["prod"] } }
    }

    @Test(arguments: [0, 1, 2]) func `refuses a login that names no cluster, in a pod too`(flag: Int) throws {
        let flags: [WritableKeyPath<ScanOptions, String?>] = [\.kubeToken, \.kubeTokenPath, \.kubeCAData]
        let error = try #require(throws: KubernetesError.self) {
            try scans([:], inPod: true) { $0[keyPath: flags[flag]] = "x" }
        }
        #expect("\(error)".contains("add --kube-api-server"))
    }

    @Test(arguments: [
        "- {name: dev, context: {cluster: c}}", "- {context: {cluster: c}}", "- {name: x, context: {cluster: y}}",
    ])
    func `fails for a context that it would leave out`(entry: String) {
        let files = ["/config": Self.config.replacing("current-context: prod", with: entry)]
        #expect(throws: KubernetesError.self) { try scans(files, inPod: true) }
    }

    @Test func `fails for a namespace that would change the path`() {
        #expect(throws: KubernetesError.self) {
            try scans(["/config": Self.config]) { $0.kubeScanNamespaces = ["a/../b"] }
        }
    }
}
