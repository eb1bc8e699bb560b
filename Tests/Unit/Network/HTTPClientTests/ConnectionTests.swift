// TLS and proxies, and what the client takes from its process or leaves in it.
import Foundation
import HTTPTypes
import LinkTesting
import Synchronization
import TLS
import TestSupport
import Testing

@testable import HTTPClient

@Suite(.tags(.io), .timeLimit(.minutes(5))) struct `HTTPS connections` {
    private let plainRequest = request(.get, servers.tls + "/port")

    private func identity(_ name: String, key: String? = nil) throws -> ClientTLS {
        let key = try ParsedKey(pem: TestCertificates.shared.bytes(of: (key ?? name) + ".key"))
        return ClientTLS(system: nil, identity: .init(chain: certificates(name), key: key)) { certificates("mesh") }
    }

    private let unknownCA = ClientFailure.untrusted("SSL certificate problem: unable to get local issuer certificate")

    @Test func `need a trusted CA and the right name, unless verification is off`() async throws {
        let otherCA = ClientTLS(system: nil) { certificates("other") }
        #expect(try await makePool(otherCA).failure(plainRequest) == unknownCA)
        #expect(try await makePool(ClientTLS(system: nil)).failure(plainRequest) == unknownCA)
        #expect(try await makePool(ClientTLS(verifies: false, system: nil)).failure(plainRequest) == nil)
        let wrongName = request(.get, "https://localhost:\(servers.mutualPort)/port")
        #expect(try await makePool(identity("node-1")).failure(wrongName)?.description.contains("subject name") == true)
    }

    @Test func `trust the system's hashed directory and its bundle`() async throws {
        let ca = TestCertificates.shared.folder + "/mesh.pem"
        let directory = TestCertificates.shared.folder + "/hashed"
        var system = ClientTLS.SystemCAs(hashedDirectory: directory) { certificates("mesh") }
        #expect(try await makePool(ClientTLS(system: system)).failure(plainRequest) == nil)
        system = ClientTLS.SystemCAs(hashedDirectory: directory) { [] }
        #expect(try await makePool(ClientTLS(system: system)).failure(plainRequest) == unknownCA)
        let script = #"mkdir "$0" && cp "$1" "$0" && openssl rehash "$0""#
        #expect(await runInBackground("/bin/sh", ["-c", script, directory, ca]).status == 0)
        #expect(try await makePool(ClientTLS(system: system)).failure(plainRequest) == nil)
    }

    @Test func `load their CAs once, and not before a server shows a certificate`() async throws {
        let loads = Mutex(0)
        let tls = ClientTLS(system: nil) {
            loads.withLock { $0 += 1 }
            return certificates("mesh")
        }
        #expect(try await makePool(tls).failure(request(.get, "https://127.0.0.1:\(servers.noTLSPort)/")) == .notTLS)
        #expect(loads.withLock { $0 } == 0)
        for _ in 0..<2 { #expect(try await makePool(tls).failure(plainRequest) == nil) }
        #expect(loads.withLock { $0 } == 1)
    }

    @Test func `show a client certificate`() async throws {
        let subject = request(.get, "https://127.0.0.1:\(servers.mutualPort)/subject")
        #expect(try await makePool(identity("node-1")).text(subject) == "node-1")
        #expect(try await makePool().failure(subject) != nil)
        #expect(
            try await makePool(identity("node-1", key: "stranger")).failure(subject)
                == .handshakeFailed("the private key is not the client certificate's"))
    }

    @Test func `time out when the server is silent`() async throws {
        let silent = request(.get, "https://127.0.0.1:\(servers.silentPort)/")
        let failure = try await makePool(connectTimeout: .milliseconds(300)).failure(silent)
        // The second when this process is too busy to begin the handshake.
        #expect(failure == .handshakeTimeout || failure == .connectTimeout)
    }
}

@Suite(.tags(.io), .timeLimit(.minutes(5))) struct `HTTP proxies` {
    private func proxied(_ url: String, _ authorization: String?, port: Int = servers.plainPort) -> ClientRequest {
        var proxied = request(.get, url)
        proxied.headers[.authorization] = "Bearer x"
        proxied.proxy = .http(host: "127.0.0.1", port: port, authorization: authorization)
        return proxied
    }

    @Test func `tunnel https, and neither side sees the other's credentials`() async throws {
        let head = try await makePool().text(proxied(servers.tls + "/head", "Basic good"))
        #expect(head == "GET /head HTTP/1.1\nAuthorization: Bearer x\nHost: \(servers.tls.dropFirst(8))")
    }

    @Test func `that refuse a tunnel or are silent are named in the error`() async throws {
        #expect(try await makePool().failure(proxied(servers.tls, nil)) == .proxyAuthentication)
        #expect(try await makePool().failure(proxied(servers.tls, "Basic banned")) == .proxyRefused)
        let silent = proxied(servers.tls, nil, port: servers.silentPort)
        #expect(try await makePool(connectTimeout: .milliseconds(300)).failure(silent) == .proxyTimeout)
    }

    @Test func `get the whole URL of plain http`() async throws {
        let host = "127.0.0.1:\(ClosedPort.number)"
        #expect(
            try await makePool().text(proxied("http://\(host)/a/../b", "Basic good")) == """
                GET http://\(host)/a/../b HTTP/1.1
                Authorization: Bearer x
                Host: \(host)
                Proxy-Authorization: Basic good
                """)
    }

    @Test func `of SOCKS resolve the name`() async throws {
        var sent = request(.post, servers.tls + "/echo", body: "through")
        sent.proxy = .socks(host: "127.0.0.1", port: servers.socksPort)
        #expect(try await makePool().text(sent) == "through")
        sent.url = "https://localhost:\(ClosedPort.number)/"
        let failure = try await makePool().failure(sent)
        #expect(failure == .proxyRefused)
    }
}

/// Each of the exit tests has a process of its own.
@Suite(.tags(.io), .timeLimit(.minutes(5))) struct `The HTTP client's process` {
    /// What `/proc/self/fd` shows of sockets, epolls and eventfds. Dispatch opens files and timers at any time.
    static func descriptors() throws -> [Int32: String] {
        var found: [Int32: String] = [:]
        for number in try FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd").compactMap({ Int32($0) }) {
            let target = (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/fd/\(number)")) ?? ""
            if target.hasPrefix("socket:") || target.hasPrefix("anon_inode:[event") { found[number] = target }
        }
        return found
    }

    static func hasLibcurl() -> Bool { unsafe dlopen("libcurl.so.4", RTLD_LAZY | RTLD_NOLOAD) != nil }

    @Test func `loads libcurl at the first request, and leaks no descriptor`() async {
        // The child starts no server: Foundation's Process opens descriptors in the background.
        let url = servers.tls + "/port"
        await #expect(processExitsWith: .success) { [url = url as String] in
            try await Self.checkLibraryAndDescriptors(url)
        }
    }

    static func checkLibraryAndDescriptors(_ url: String) async throws {
        // Dispatch opens its own descriptors for its first timer.
        try await Task.sleep(for: .milliseconds(1))
        let before = try Self.descriptors()
        // Only new ones count: Dispatch closes the eventfd of its main queue when the main thread parks.
        func opened() throws -> [Int32: String] { try Self.descriptors().filter { before[$0.key] != $0.value } }
        let pool = makePool(ClientTLS(verifies: false, system: nil))
        #expect(!Self.hasLibcurl())
        #expect(try opened().isEmpty)
        _ = try await pool.text(url)
        #expect(Self.hasLibcurl())
        let running = try opened()
        #expect(!running.isEmpty && running.keys.allSatisfy { fcntl($0, F_GETFD) == FD_CLOEXEC }, "\(running)")
        await pool.shutdown()
        let left = try opened()
        #expect(left.isEmpty, "\(left)")
    }

    @Test func `takes no proxy from the environment, and writes no TLS keys`() async {
        await #expect(processExitsWith: .success) { try await Self.checkEnvironment() }
    }

    static func checkEnvironment() async throws {
        let closed = "http://127.0.0.1:\(ClosedPort.number)"
        let keys = TestCertificates.shared.folder + "/keys"
        let url = servers.tls + "/port"
        for name in ["http_proxy", "https_proxy", "all_proxy"] { unsafe setenv(name, closed, 1) }
        unsafe unsetenv("no_proxy")
        unsafe unsetenv("NO_PROXY")
        unsafe setenv("SSLKEYLOGFILE", keys, 1)
        #expect(try await makePool().failure(request(.get, url)) == nil)
        #expect(FileManager.default.contents(atPath: keys)?.isEmpty != false)
        unsafe setenv("no_proxy", "*", 1)
        var proxied = request(.get, closed)
        proxied.proxy = .http(host: "127.0.0.1", port: servers.plainPort, authorization: nil)
        #expect(try await makePool().failure(proxied) == nil)
    }

    @Test func `names the package of a missing library`() {
        let text = Libcurl.load("libcurl-missing.so.4")?.description ?? ""
        #expect(text.contains("libcurl-missing.so.4") && text.hasSuffix("install the package libcurl4"))
    }
}
