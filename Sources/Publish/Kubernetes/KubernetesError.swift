// Why a cluster cannot be used: its address, its kubeconfig or its credentials.

package struct KubernetesError: Error, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
