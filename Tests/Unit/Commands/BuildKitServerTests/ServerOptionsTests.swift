// Where the server listens, and what it fetches for callers over the network.
import CommandSupport
import Testing

@testable import BuildKitServer

struct ServerOptionsTests {
    private func command(_ listen: String, tls: String? = nil) throws -> String {
        try ServerOptions(listen: listen, certificate: tls, key: tls, fetchHosts: [], in: "/run").createCommand(
            port: 7411)
    }

    @Test func printsACommandThatAShellReads() throws {
        #expect(
            try command("unix:///run/a.sock")
                == "docker buildx create --name weft --use --driver remote unix:///run/a.sock")
        #expect(try command("unix:///run/it's $a").hasSuffix(#" 'unix:///run/it'\''s $a'"#))
        #expect(try command("unix://a.sock").hasSuffix(" unix:///run/a.sock"))
        #expect(try command("tcp://[::1]:0", tls: "f").hasSuffix(" tcp://[::1]:7411"))
        #expect(try command("tcp://0.0.0.0:7411", tls: "f").hasSuffix(" tcp://HOST:7411"))
    }

    @Test(arguments: ["", "unix://", "/run/a.sock", "tcp://a", "tcp://:1", "tcp://a:65536", "http://a:1"])
    func refusesOtherAddresses(listen: String) {
        #expect(throws: UsageError.self) { try command(listen, tls: listen.hasPrefix("tcp") ? "f" : nil) }
    }

    @Test func theNetworkNeedsTLSAndASocketHasNone() {
        #expect(throws: UsageError.self) { try command("tcp://127.0.0.1:1") }
        #expect(throws: UsageError.self) { try command("unix:///a", tls: "f") }
    }

    @Test(arguments: [
        ("https://good.example/a.git", true), ("http://user:word@GOOD.example/a", true), ("git://good.example/a", true),
        ("https://port.example:8443/a", true), ("https://port.example/a", false), ("https://good.example:81/a", false),
        ("https://good.example@bad.example/", false), ("https://bad.example#@good.example/", false),
        ("https://bad.example?@good.example/", false), (#"https://bad.example\@good.example/"#, false),
        ("https://a@bad.example@good.example/", false), ("git://bad.example@good.example/a", false),
        ("https://good.example.bad.example/", false), ("git@good.example:a.git", false),
        ("ssh://good.example/a", false),
    ])
    func fetchesOnlyFromListedHosts(address: String, isAllowed: Bool) {
        #expect(((try? FetchPolicy.hosts(["good.example", "port.example:8443"]).check(address)) != nil) == isAllowed)
        #expect((try? FetchPolicy.any.check(address)) != nil)
    }
}
