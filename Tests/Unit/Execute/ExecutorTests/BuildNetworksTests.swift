// Which steps of a build on this host share its network, and what is said of it.
import Stages
import Synchronization
import Testing

@testable import Executor
@testable import Sandbox

@Suite struct `The network of a build's steps` {
    @Test(.timeLimit(.minutes(1))) func `is the host's where there can be no other, which is said once`() async throws {
        let warnings = Mutex<[String]>([])
        var configuration = NetworkPool.Configuration()
        configuration.nat = "/bin/false"
        let networks = BuildNetworks(configuration) { text in warnings.withLock { $0.append(text) } }
        networks.prepare()
        for _ in 0..<3 {
            let network = try await networks.take()
            guard case .host = network else {
                Issue.record("\(network)")
                continue
            }
        }
        await networks.end()
        #expect(warnings.withLock { $0.count } == 1)
        #expect(warnings.withLock { $0.first?.hasPrefix("steps share this host's network: ") } == true)
    }

    @Test(.enabled(if: Runtime.find("nft", searchPath: nil) != nil, "needs nft: apt-get install nftables"))
    func `is still the step's own after another step lost its one`() async throws {
        let warnings = Mutex<[String]>([])
        var configuration = NetworkPool.Configuration(size: 0)
        configuration.nat = "/bin/false"
        let networks = BuildNetworks(configuration) { text in warnings.withLock { $0.append(text) } }
        let pool = try #require(networks.usedPool())
        pool.lost(1, complaint: "killed")
        #expect(networks.usedPool() === pool)
        #expect(warnings.withLock { $0 } == ["the NAT process of a running step's network exited: killed"])
        await networks.end()
    }

    @Test func `starts nothing before a step wants it`() async {
        let networks = BuildNetworks { Issue.record("\($0)") }
        await networks.end()
    }

    @Test(arguments: [
        "http_proxy=http://127.0.0.1:3128", "HTTPS_PROXY=localhost:3128", "ALL_PROXY=socks5h://me:word@LOCALHOST/",
        "https_proxy=http://[::1]:8080/", "ftp_proxy=127.1.2.3",
    ])
    func `is the host's for a proxy on its loopback`(variable: String) {
        let name = String(variable.prefix { $0 != "=" })
        #expect(LocalProxy.name(in: ["PATH=/bin", "no_proxy=localhost", variable]) == name)
    }

    @Test(arguments: [
        "http_proxy=http://proxy.example.com:3128", "NO_PROXY=localhost,127.0.0.1", "http_proxy=", "HOST=127.0.0.1",
        "http_proxy=http://localhost@10.0.0.1:3128", "https_proxy=http://[2001:db8::1]:8080",
        "http_proxy=http://128.0.0.1",
    ])
    func `is the step's own for any other proxy`(variable: String) {
        #expect(LocalProxy.name(in: [variable]) == nil)
    }
}
