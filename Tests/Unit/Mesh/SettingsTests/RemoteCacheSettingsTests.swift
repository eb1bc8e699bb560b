// `cache` of a node's config.
import Images
import Settings
import Testing

@Suite struct `A node's remote cache` {
    private static let mesh =
        "tls: {certificate: a.pem, key: a.key, authority: authority.pem}\npeers: {listen: '10.0.0.1:1'}\n"

    private func read(_ keys: String, hasMesh: Bool = true) throws -> RemoteCacheSettings? {
        let source = SettingsSource(
            file: "node.yaml", folder: "/etc/weft", cores: 4, memory: 10 << 30, exists: { $0 != "/empty/config.json" })
        return try NodeSettings.read("name: a\n\(hasMesh ? Self.mesh : "")cache: {\(keys)}", from: source).cache
    }

    @Test func `has mounts and TLS unless it says otherwise`() throws {
        let usual = try #require(try read("repo: r.test/cache"))
        #expect(usual.repository.description == "r.test/cache")
        #expect(usual.dockerConfig == nil && usual.hasMounts && !usual.allowsPlainHTTP)
        let other = try #require(try read("repo: docker.io/me/cache, dockerConfig: d, plainHTTP: true, mounts: false"))
        #expect(other.dockerConfig == "/etc/weft/d" && !other.hasMounts && other.allowsPlainHTTP)
    }

    @Test(arguments: ["cache", "me/cache", "r.test/cache:main", "https://r.test/cache", "me:hunter2@r.test/cache"])
    func `must be a repository with its registry`(repo: String) {
        let message = Mistake.message { _ = try read("repo: '\(repo)'") }
        #expect(message.contains("is not a repository with its registry"))
        #expect(!message.contains("hunter2"))
    }

    @Test func `needs a mesh, and the credentials that it names`() {
        let alone = Mistake.message { _ = try read("repo: r.test/cache", hasMesh: false) }
        #expect(alone.contains("only for the nodes of a mesh"))
        let empty = Mistake.message { _ = try read("repo: r.test/cache, dockerConfig: /empty") }
        #expect(empty.contains("has no config.json"))
    }
}
