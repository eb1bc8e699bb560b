// Kubeconfigs: what is chosen from them, and how several become one.
import Foundation
import Testing

@testable import Kubernetes
@testable import Locks

@Suite struct `A kubeconfig` {
    static let text = """
        current-context: one
        clusters:
        - {name: c, cluster: {server: "https://c:6443", certificate-authority: ca.pem, insecure-skip-tls-verify: true}}
        - {name: behind, cluster: {server: "https://b", proxy-url: "ftp://p"}}
        contexts:
        - {name: one, context: {cluster: c, user: u, namespace: default}}
        - {name: two@c, context: {cluster: c, user: nobody}}
        - {name: lost, context: {cluster: gone, user: u}}
        - {name: far, context: {cluster: behind, user: u}}
        users:
        - {name: u, user: {token: secret, client-certificate: /abs.pem, client-key-data: a2V5}}
        """

    private func list(_ bytes: some Sequence<UInt8>) throws -> KubeconfigList {
        KubeconfigList([try Kubeconfig(Array(bytes), name: "config", path: "/home/me/.kube/config")])
    }

    @Test func `joins a cluster and a user`() throws {
        let config = try list(Self.text.utf8)
        let (cluster, user) = try config.merged(nil)
        #expect(cluster.server == "https://c:6443")
        #expect(cluster.authority == .file("/home/me/.kube/ca.pem"))
        #expect(cluster.skipsVerification)
        #expect(user.token == "secret")
        #expect(user.certificate == .file("/abs.pem"))
        #expect(user.key == .base64("a2V5"))
        #expect(try config.merged("two@c").user == Kubeconfig.User())
    }

    @Test func `may begin with a byte order mark, in UTF-8 or UTF-16`() throws {
        let text = "\u{FEFF}" + Self.text
        for bytes in [Array(text.utf8), text.utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }] {
            #expect(try list(bytes).merged(nil).user.token == "secret")
        }
    }

    @Test func `says what is missing`() throws {
        let config = try list(Self.text.utf8)
        for (context, said) in [("three", "two@c"), ("lost", "gone")] {
            let error = #expect(throws: KubernetesError.self) { try config.merged(context) }
            #expect(error?.description.contains(said) == true)
        }
        for text in ["- a", "a: [", "just text"] {
            #expect(throws: KubernetesError.self) { try list(text.utf8) }
        }
        #expect(throws: KubernetesError.self) { try list("contexts: []".utf8).merged(nil) }
        #expect(throws: KubernetesError.self) { try list("".utf8).merged(nil) }
        let error = #expect(throws: KubernetesError.self) { try config.merged("far") }
        #expect(error?.description.contains("config:4: `proxy-url`") == true)
    }

    private func configs(_ files: [String: String], _ change: (inout KubernetesConfigs) -> Void) -> KubernetesConfigs {
        var configs = KubernetesConfigs(
            base64: [], paths: [], context: nil, usual: "/usual", environment: [:],
            read: { path in
                guard let text = files[path] else { throw KubernetesError("\(path) can't be read") }
                return Array(text.utf8)
            }, isFile: { files[$0] != nil })
        change(&configs)
        return configs
    }

    private func file(_ server: String, context: String = "x") -> String {
        """
        current-context: \(context)
        clusters: [{name: \(context), cluster: {server: "http://\(server)"}}]
        contexts: [{name: \(context), context: {cluster: \(context)}}]
        """
    }

    private func server(_ text: String, _ configs: KubernetesConfigs) throws -> String {
        guard case .kubernetes(let address) = try SynchronizationAddress(text, isFile: configs.isFile) else {
            return ""
        }
        return try configs.access(address).server
    }

    @Test func `is found in werf's order`() throws {
        let files = ["/usual": file("usual"), "/a": file("a"), "/b": file("b", context: "y"), "/c": file("c")]
        let base64 = Data(file("data").utf8).base64EncodedString()
        #expect(try server("kubernetes://ns", configs(files) { _ in }) == "http://usual")
        #expect(try server("kubernetes://ns", configs(files) { $0.paths = ["/c", "/missing:/a:/b"] }) == "http://a")
        #expect(try server("kubernetes://ns:y", configs(files) { $0.paths = ["/a:/b"] }) == "http://b")
        #expect(
            try server(
                "kubernetes://ns",
                configs(files) {
                    $0.paths = ["/a:/b"]
                    $0.context = "y"
                }) == "http://b")
        #expect(
            try server(
                "kubernetes://ns",
                configs(files) {
                    $0.paths = ["/a"]
                    $0.base64 = [base64]
                })
                == "http://data")
        #expect(try server("kubernetes://ns@/c", configs(files) { $0.base64 = [base64] }) == "http://c")
    }

    @Test func `is not needed in a pod`() throws {
        let pem = String(decoding: ClusterCertificates.shared.bytes("ca.pem"), as: UTF8.self)
        let files = ["/var/run/secrets/kubernetes.io/serviceaccount/ca.crt": pem]
        let pod = configs(files) {
            $0.environment = ["KUBERNETES_SERVICE_HOST": "fd00::1", "KUBERNETES_SERVICE_PORT": "443"]
        }
        #expect(try server("kubernetes://ns", pod) == "https://[fd00::1]:443")
        let error = #expect(throws: KubernetesError.self) { try server("kubernetes://ns", configs([:]) { _ in }) }
        #expect(error?.description.contains("--kube-config") == true)
    }
}
