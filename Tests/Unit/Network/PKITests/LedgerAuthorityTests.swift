// The ledger's CA and the certificates of voters, with openssl as the second opinion.
import PKI
import SystemPackage
import Testing

@Suite struct `The ledger's CA` {
    @Test func `issues P-256 certificates that openssl verifies`() throws {
        let mesh = try TestMesh()
        try LedgerAuthority.create(name: "test", now: realTime).write(to: mesh.folder, replaces: false)
        let authority = try #require(try LedgerAuthority(folder: mesh.folder))
        let voter = try CertificateSubject(name: "a", role: .node, addresses: [HostAddress("10.0.0.1")])
        let now = realTime
        let issued = try authority.issue(to: voter, in: mesh.folder.appending("a"), now: now)
        #expect(issued.notAfter == now + LedgerAuthority.leafLifetime)
        let (root, leaf) = (mesh.path("a/ledger-authority.pem"), mesh.path("a/ledger.pem"))
        for purpose in ["sslserver", "sslclient"] {
            let check = try OpenSSL(["verify", "-x509_strict", "-purpose", purpose, "-CAfile", root, leaf])
            #expect(check.code == 0, "\(check.output)")
        }
        let text = try OpenSSL(["x509", "-in", leaf, "-noout", "-text", "-pubkey"]).output
        #expect(text.contains("ecdsa-with-SHA256") && text.contains("NIST CURVE: P-256"))
        #expect(text.contains("IP Address:10.0.0.1, DNS:a, IP Address:127.0.0.1, IP Address:0:0:0:0:0:0:0:1"))
        let key = try OpenSSL(["pkey", "-in", mesh.path("a/ledger.key"), "-pubout"]).output
        #expect(key.hasPrefix("-----BEGIN PUBLIC KEY") && text.contains(key))
    }

    @Test func `reads its key in SEC 1, and rejects any other key`() throws {
        let mesh = try TestMesh()
        try LedgerAuthority.create(name: "test", now: testDay).write(to: mesh.folder, replaces: false)
        let path = mesh.path(LedgerAuthority.keyFileName)
        #expect(try OpenSSL(["ec", "-in", path, "-out", path + ".sec1"]).code == 0)
        let sec1 = try CertificateFiles.read(FilePath(path + ".sec1"))
        #expect(sec1.hasPrefix("-----BEGIN EC PRIVATE KEY"))
        try CertificateFiles.write(sec1, to: FilePath(path), isSecret: true, replaces: true)
        #expect(try LedgerAuthority(folder: mesh.folder) != nil)
        let expected = AuthorityError.unfit(
            what: path, why: "it is not the key of \(mesh.path(LedgerAuthority.certificateFileName))")
        for kind in [["ec", "-pkeyopt", "ec_paramgen_curve:P-256"], ["ed25519"]] {
            #expect(try OpenSSL(["genpkey", "-algorithm"] + kind + ["-out", path]).code == 0)
            #expect(throws: expected) { try LedgerAuthority(folder: mesh.folder) }
        }
    }
}
