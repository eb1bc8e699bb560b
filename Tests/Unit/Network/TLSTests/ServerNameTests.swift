// How the certificate of another program's server is matched: by address, by name, or by its common name.
import LinkTesting
import TLS
import Testing

@Suite struct `A server's name` {
    private func failure(of server: String, name: String?, address: String) throws -> TLSFailure? {
        let client = try End(try peers(.client, "node-2"), peer: .server(name: name, address: address))
        exchange(client, try End(try peers(.server, server))) { 1000 }
        #expect(client.isOpen == (client.failure == nil))
        return client.failure
    }

    @Test(
        arguments: [
            (nil, "127.0.0.1"), ("other", "127.0.0.1"), ("localhost", "127.0.0.2"), ("LocalHost.", "127.0.0.2"),
        ] as [(String?, String)])
    func `matches by the address or by the name`(name: String?, address: String) throws {
        #expect(try failure(of: "registry", name: name, address: address) == nil)
    }

    /// `registry` is the common name of a certificate that has alternative names.
    @Test(
        arguments: [(nil, "127.0.0.2"), (nil, ""), ("other", "::1"), ("registry", "127.0.0.2")] as [(String?, String)])
    func `is wrong when neither matches`(name: String?, address: String) throws {
        #expect(try failure(of: "registry", name: name, address: address) == .wrongName)
    }

    @Test func `is the common name only without alternative names`() throws {
        #expect(try failure(of: "common", name: "common", address: "127.0.0.1") == nil)
        #expect(try failure(of: "common", name: "other", address: "127.0.0.1") == .wrongName)
    }

    @Test func `does not count under an untrusted CA`() throws {
        #expect(try failure(of: "stranger", name: "stranger", address: "127.0.0.1") == .unknownAuthority)
    }

    @Test func `cannot be verified without a CA`() {
        #expect(throws: TLSFailure.badSettings("there is no certificate in the CA's PEM")) {
            try TLSContext(.peers(.client, identity: nil, authorities: Array("no PEM".utf8)))
        }
    }
}
