// The API server and the files that Kubernetes gives every pod.

package struct PodAccount: Sendable {
    package let server: String
    package let authorityFile = KubernetesAccess.serviceAccount + "ca.crt"
    package let tokenFile = KubernetesAccess.serviceAccount + "token"

    /// Nil outside of a pod.
    package init?(_ environment: [String: String]) {
        guard let host = environment["KUBERNETES_SERVICE_HOST"], let port = environment["KUBERNETES_SERVICE_PORT"],
            !host.isEmpty
        else { return nil }
        server = "https://\(host.contains(":") ? "[\(host)]" : host):\(port)"
    }
}
