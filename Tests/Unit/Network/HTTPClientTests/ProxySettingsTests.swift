// Which proxy an address is reached by, and how a proxy is written.
import Testing

@testable import HTTPClient

@Suite struct `Proxy settings` {
    private static let both = ["HTTP_PROXY": "http://plain:3128", "https_proxy": "safe:8080"]

    private func proxy(_ address: String, _ exceptions: String = "") throws -> String? {
        let settings = ProxySettings(Self.both.merging(["NO_PROXY": exceptions]) { $1 })
        return settings.proxy(for: try #require(WebAddress(address)))?.description
    }

    @Test func `are chosen by scheme`() throws {
        #expect(try proxy("http://a.example/") == "http://plain:3128")
        #expect(try proxy("https://a.example/") == "http://safe:8080")
        let address = try #require(WebAddress("https://a.example/"))
        #expect(ProxySettings().proxy(for: address)?.description == nil)
    }

    @Test(arguments: ["localhost:5000", "127.0.0.1", "127.1.2.3:80", "[::1]:5000"])
    func `never stand before this machine`(host: String) throws {
        #expect(try proxy("http://\(host)/") == nil)
    }

    @Test(arguments: [
        ("*", "a.example", true), ("a.example", "a.example", true), ("a.example", "b.a.example", true),
        ("a.example", "ba.example", false), (".a.example", "a.example", false), (".a.example", "b.a.example", true),
        ("*.a.example", "b.a.example", true), ("*.a.example", "a.example", false),
        (" x , A.Example ", "a.example", true),
        ("a.example:5000", "a.example:5000", true), ("a.example:5000", "a.example", false),
        ("a.example:443", "a.example", true),
        ("10.0.0.0/8", "10.9.8.7:5000", true), ("10.0.0.0/8", "11.0.0.1", false), ("10.0.0.0/8", "10.example", false),
        ("10.1.2.3", "10.1.2.3:5000", true), ("10.1.2.3:80", "10.1.2.3", false), ("10.1.2.3", "10.1.2.4", false),
        ("fd00::/8", "[fd12::1]", true), ("fd00::/8", "[fe80::1]", false), ("fd00::1", "[fd00:0:0::1]:5000", true),
        ("[fd00::1]:443", "[fd00::1]", true), ("10.0.0.0/99", "10.0.0.1", false), (",,/,:", "a.example", false),
    ])
    func `are left out where NO_PROXY says so`(exceptions: String, host: String, isDirect: Bool) throws {
        #expect((try proxy("https://\(host)/", exceptions) == nil) == isDirect)
    }

    @Test(arguments: [
        ("http://me:a%3Ab@p:1", "http://p:1"), ("HTTP://p", "http://p:80"), ("p", "http://p:80"),
        ("[fd00::1]:3128", "http://[fd00::1]:3128"),
        ("socks5://p", "socks://p:1080"), ("socks5://p:80", "socks://p:80"), ("socks5h://p:9", "socks://p:9"),
        ("https://p:1", "https://p:1"), ("https://p", "https://p:443"), ("socks5://me:x@p", "socks://p:1080"),
        ("socks4://p", "(no usable proxy)"),
        ("http://", "(no usable proxy)"),
        ("p:x", "(no usable proxy)"),
    ])
    func `are written in many ways`(text: String, expected: String) {
        #expect(Proxy(text).description == expected)
    }

    @Test func `show no password`() {
        let proxy = Proxy("http://me:secret@p:1")
        #expect(proxy.authorization == BasicHeader.value(user: "me", password: "secret"))
        var dumped = ""
        dump(ProxySettings(["HTTP_PROXY": "http://me:secret@p:1"]), to: &dumped)
        #expect(!dumped.contains("Basic"))
    }
}
