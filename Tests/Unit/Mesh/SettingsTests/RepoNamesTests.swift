// The names of one repo in a node's config.
import Images
import Testing

@testable import Settings

@Suite struct `A repo with aliases` {
    @Test func `is named by the config of its voters`() throws {
        let node = try NodeSettings.read(
            """
            name: a
            tls: {certificate: a.pem, key: a.key, authority: authority.pem}
            peers: {listen: 'h:1'}
            ledger:
              voters: [b]
              repos:
              - {name: Registry.corp/shop, aliases: ['localhost:5000/shop', '[::1]:5000/shop']}
              - {name: other.corp, aliases: []}
            """, from: Mistake.source)
        let shop = ["registry.corp/shop", "localhost:5000/shop", "[::1]:5000/shop"]
        #expect(node.repoNames == RepoNames(groups: [shop, ["other.corp"]]))
    }
}
