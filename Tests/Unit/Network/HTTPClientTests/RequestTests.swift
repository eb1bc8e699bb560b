// What goes over the wire, and what is made of responses, also of malformed ones.
import Foundation
import HTTPTypes
import TestSupport
import Testing

@testable import HTTPClient

@Suite(.tags(.io), .timeLimit(.minutes(5))) struct `HTTP requests` {
    private let host = "Host: 127.0.0.1:\(servers.plainPort)"

    @Test(arguments: ["/a/../b/./c//d", "/%2e%2E/%2f?x=%aB&y=[1]", "/a?"])
    func `have their target unchanged and no header but Host`(target: String) async throws {
        #expect(try await makePool().text(servers.plain + target) == "GET \(target) HTTP/1.1\n\(host)")
    }

    @Test func `state their length and do not expect 100 Continue`() async throws {
        let pool = makePool()
        let large = request(.patch, servers.plain + "/head", body: String(repeating: "x", count: 2 << 20))
        #expect(try await pool.text(large) == "PATCH /head HTTP/1.1\nContent-Length: 2097152\n\(host)")
        let empty = request(.post, servers.plain + "/head")
        #expect(try await pool.text(empty) == "POST /head HTTP/1.1\nContent-Length: 0\n\(host)")
        #expect(try await pool.text(request(.delete, servers.plain + "/head")) == "DELETE /head HTTP/1.1\n\(host)")
        #expect(try await pool.text(request(.head, servers.plain + "/head")) == "")
    }

    @Test func `get no header from a line break in a value or a password in the URL`() async throws {
        var sent = request(.get, "http://name:secret@127.0.0.1:\(servers.plainPort)/head")
        sent.headers = [.accept: "a\r\nInjected: 1", .accept: "b", .range: ""]
        let expected = "GET /head HTTP/1.1\nAccept: a  Injected: 1\nAccept: b\n\(host)\nRange: "
        #expect(try await makePool().text(sent) == expected)
    }

    @Test(arguments: ["ftp://HOST/", "HOST/", "http://HOST/a b", "http://HOST/\r\nInjected: 1", "http:///HOST"])
    func `need an http or https URL`(template: String) async throws {
        let url = template.replacing("HOST", with: "127.0.0.1:\(servers.plainPort)")
        #expect(try await makePool().failure(request(.get, url)) == .badURL)
    }

    @Test func `share a connection, and wait for it at the limit`() async throws {
        let pool = makePool(connectionsMax: 1)
        let ports = try await withThrowingTaskGroup(of: String.self) { group in
            for _ in 0..<20 { group.addTask { try await pool.text(servers.tls + "/port") } }
            return try await group.reduce(into: Set<String>()) { $0.insert($1) }
        }
        #expect(ports.count == 1)
    }

    @Test func `are not repeated when a reused connection closes without a response`() async throws {
        let pool = makePool()
        for method in [HTTPRequest.Method.get, .post] {
            let name = UUID().uuidString
            _ = try await pool.text(servers.plain + "/port")
            #expect(try await pool.failure(request(method, servers.plain + "/raw/" + name)) == .closed)
            #expect(try await pool.text(servers.plain + "/pending/" + name) == "1")
        }
    }

    @Test func `take a new connection when the server has closed the idle one`() async throws {
        let (pool, name) = (makePool(), UUID().uuidString)
        _ = try await pool.text(servers.tls + "/goodbye/" + name)
        _ = try await makePool().text(servers.plain + "/go/" + name)
        #expect(try await event(name) == "closed")
        #expect(try await pool.text(request(.post, servers.tls + "/echo", body: "again")) == "again")
    }

    @Test func `to a closed port are refused`() async throws {
        #expect(try await makePool().failure(request(.get, "http://127.0.0.1:\(ClosedPort.number)/")) == .refused)
    }

    @Test func `time out while they wait for a response`() async throws {
        var silent = request(.get, servers.plain + "/hold")
        silent.headTimeout = .milliseconds(50)
        #expect(try await makePool().failure(silent) == .readTimeout)
        var stalled = request(.post, servers.plain + "/hold", body: "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nab")
        stalled.idleTimeout = .milliseconds(500)
        #expect(try await makePool().failure(stalled) == .readTimeout)
    }

    @Test func `fail when their pool is shut down`() async throws {
        let (pool, name) = (makePool(), UUID().uuidString)
        async let running = pool.failure(request(.get, servers.plain + "/hold/" + name))
        #expect(try await event(name) == "held")
        await pool.shutdown()
        #expect(try await running == .shutDown)
        #expect(try await event(name) == "closed")
        #expect(try await pool.failure(request(.get, servers.plain)) == .shutDown)
    }
}

@Suite(.tags(.io), .timeLimit(.minutes(5))) struct `HTTP responses` {
    private func raw(_ response: String) -> ClientRequest { request(.post, servers.plain + "/raw", body: response) }

    @Test func `have the final head, and a body that is not decompressed`() async throws {
        let response = try await makePool().send(
            raw(
                "HTTP/1.1 103 Early\r\nAge: 1\r\n\r\nHTTP/1.1 302 Found\r\nLocation: /a\r\n b\r\nContent-Encoding: gzip\r\n"
                    + "Transfer-Encoding: chunked\r\n\r\n2\r\nab\r\n0\r\nDate: trailer\r\n\r\n"))
        #expect(response.status == 302)
        #expect(response.headers == [.location: "/a b", .contentEncoding: "gzip", .transferEncoding: "chunked"])
        #expect(try await response.body.collect(bytesMax: 2) == Array("ab".utf8))
    }

    @Test(arguments: ["Content-Length: 9\r\n\r\nab", "Transfer-Encoding: chunked\r\n\r\n2\r\nab\r\n"])
    func `that are truncated give their bytes and then an error`(rest: String) async throws {
        let body = try await makePool().send(raw("HTTP/1.1 200 OK\r\n" + rest)).body
        #expect(try await body.next() == Array("ab".utf8))
        await #expect(throws: ClientFailure.closed) { try await body.next() }
    }

    @Test func `whose head is truncated are an error`() async throws {
        #expect(try await makePool().failure(raw("HTTP/1.1 200 OK\r\nContent-Le")) == .closed)
    }

    @Test func `are held to limits and to one length`() async throws {
        for (headers, reason) in [
            (String(repeating: "A: b\r\n", count: 257), "it has more than 256 headers"),
            ("A: \(String(repeating: "b", count: 90_000))\r\n", "a header has more than 81920 bytes"),
            ("Content-Length: 0\r\nContent-Length: 0\r\n", "it states its length more than once"),
            ("A b: c\r\n", "a header has no valid name"),
        ] {
            #expect(try await makePool().failure(raw("HTTP/1.1 200 OK\r\n\(headers)\r\n")) == .badResponse(reason))
        }
        let long = try await makePool().send(raw("HTTP/1.1 200 OK\r\n\r\nabc"))
        #expect(try await long.body.collect(bytesMax: 2) == nil)
    }
}
