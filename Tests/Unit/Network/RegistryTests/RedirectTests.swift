// Redirects: where credentials follow, and where TLS may be left.
import HTTPClient
import HTTPTypes
import Testing

@testable import Registry

@Suite struct `Redirects` {
    private func next(_ from: String, _ to: String, leavesTLS: Bool = false) throws -> Request? {
        var request = Request(.get, try #require(WebAddress(from)))
        request.headers[.authorization] = "Basic x"
        request.mayLeaveTLS = leavesTLS
        let answer = Answer(
            status: 302, headers: [.location: to], body: .init(), address: request.address)
        return try Redirect(of: request, answered: answer, Asked(what: "x", host: "x"))?.request
    }

    @Test(arguments: [
        ("https://a.example/", "https://a.example/y", true), ("https://a.example/", "/y", true),
        ("https://a.example/", "https://a.example:8443/y", false), ("https://a.example/", "https://b.example/", false),
        ("http://a.example/", "https://a.example/", false),
    ])
    func `take credentials only to the same origin`(from: String, to: String, keeps: Bool) throws {
        #expect(try next(from, to)?.headers.contains(.authorization) == keeps)
    }

    @Test func `never leave TLS, unless the bytes are checked`() throws {
        #expect(throws: RegistryError.self) { try next("https://a.example/", "http://a.example/") }
        #expect(try next("https://a.example/", "http://a.example/", leavesTLS: true)?.address.scheme == .http)
        #expect(throws: RegistryError.self) { try next("https://a.example/", "ftp://a.example/") }
    }
}
