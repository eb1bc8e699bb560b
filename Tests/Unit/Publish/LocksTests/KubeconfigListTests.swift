// Which server a cleanup scans with which token, for kubeconfigs that share names or are split over files.
import Testing

@testable import Kubernetes

@Suite struct `Several kubeconfigs` {
    private let context = "contexts: [{name: x, context: {cluster: c, user: u}}]\n"

    private func cluster(_ server: String) -> String { "clusters: [{name: c, cluster: {server: \(server)}}]\n" }
    private func user(_ token: String) -> String { "users: [{name: u, user: {token: \(token)}}]\n" }
    private func whole(_ name: String) -> String { context + cluster(name) + user(name) }

    /// `token@server` of each, and then the warnings.
    private func scanned(
        _ files: [String], environment: [String: String] = [:], _ change: (inout ScanOptions) -> Void = { _ in }
    ) throws -> [String] {
        let configs = KubernetesConfigs(
            base64: [], paths: files.indices.map { "\($0)" }, context: nil, usual: "", environment: environment,
            read: { Array(files[Int($0) ?? 0].utf8) }, isFile: { _ in true })
        var options = ScanOptions()
        change(&options)
        var warnings: [String] = []
        let targets = try configs.targets(options) { warnings.append($0) }
        return targets.map { "\($0.user.token ?? "")@\($0.cluster.server)" } + warnings
    }

    @Test func `keep their own logins, and merge where they are split`() throws {
        #expect(try scanned([whole("a"), whole("b"), whole("a")]) == ["a@a", "b@b"])
        #expect(try scanned([whole("a"), context + cluster("a") + user("b")]) == ["a@a", "b@a"])
        #expect(try scanned([user("t"), context, cluster("a")]) == ["t@a"])
        #expect(try scanned([context, whole("a")]) == ["a@a"])
        #expect(try scanned([user("t"), whole("a"), whole("b")]) == ["t@a", "b@b"])
    }

    @Test func `leave out no cluster silently`() throws {
        let two = "clusters: [{name: c, cluster: {server: a}}, {name: d, cluster: {server: b}}]"
        #expect(try scanned([context + two]).last?.contains("0:2: `cluster` \"d\" has no context") == true)
        let cases: [([String], String)] = [
            ([cluster("b"), whole("a")], "has no context"), ([context, cluster("a"), cluster("b")], "has no context"),
            ([whole("a"), "clusters: [{name: d, cluster: {server: b}}]"], "has no context"),
            ([whole("a") + whole("b")], "0:1: `contexts` is set again"),
            ([context + two.replacing("name: d", with: "name: c")], "repeats the name"),
            ([whole("a"), "contexts: {name: y}"], "1:1: `contexts` must be a list"),
            ([whole("a"), "kind: Secret"], "it has no clusters"),
        ]
        for (files, said) in cases {
            let error = #expect(throws: KubernetesError.self) { try scanned(files) }
            #expect(error?.description.contains(said) == true, "\(files)")
        }
    }

    @Test func `get the token of the flags only where it belongs`() throws {
        #expect(
            try scanned([whole("a"), context + cluster("b") + user("~")]) { $0.kubeToken = "t" } == ["a@a", "t@b"])
        #expect(try scanned([whole("a")]) { $0.kubeToken = "t" } == ["t@a"])
        for (deployed, expected) in [("x", "t@a"), ("production", "a@a")] {
            let variables = ["WERF_KUBE_TOKEN": "t", "WERF_KUBE_CONTEXT": deployed]
            #expect(try scanned([whole("a")], environment: variables) { $0.kubeToken = "t" } == [expected])
        }
    }

    @Test func `have a limit for merges that multiply`() {
        let levels = (1...40).map { "a\($0): &a\($0) {<<: [*a\($0 - 1), *a\($0 - 1)]}\n" }.joined()
        let error = #expect(throws: KubernetesError.self) { try scanned(["a: &a0 {}\n" + levels + "<<: *a40"]) }
        #expect(error?.description.contains("more than 1000 mappings") == true)
    }
}
