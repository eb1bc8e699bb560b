// Keys and certificates in templates, as openssl reads them.
import Templates
import TestSupport
import Testing

@Suite(.tags(.io)) struct `Certificates in templates` {
    /// An hour after the clock of `FixedHost`.
    private static let verify = "openssl verify -attime 1709211600"

    private func pair(_ action: String, _ data: [String: String] = [:]) throws -> (certificate: String, key: String) {
        let parts = try render("{{ $c := \(action) }}{{ $c.Cert }}|{{ $c.Key }}", data).split(separator: "|")
        return (String(parts[0]), String(parts[1]))
    }

    private func check(_ type: String, _ label: String, _ says: String) throws {
        let key = try render(#"{{ genPrivateKey "\#(type)" }}"#)
        #expect(key.hasPrefix("-----BEGIN \(label)-----\n") && key.hasSuffix("-----END \(label)-----\n"))
        let text = try shell("openssl pkey -in key -check -text -noout", files: ["key": key])
        #expect(text.contains("Key is valid") && text.contains(says), "\(text)")
    }

    @Test func `have elliptic keys in Go's forms`() throws {
        try check("ecdsa", "EC PRIVATE KEY", "NIST CURVE: P-256")
        try check("ed25519", "PRIVATE KEY", "ED25519 Private-Key")
        #expect(try render(#"{{ genPrivateKey "des" }}"#) == "Unknown type des")
    }

    @Test(.tags(.slow)) func `have RSA and DSA keys in Go's forms`() throws {
        try check("rsa", "RSA PRIVATE KEY", "(4096 bit")
        try check("dsa", "DSA PRIVATE KEY", "(2048 bit)")
    }

    @Test func `form a chain with names, usages and dates`() throws {
        let ca = try pair(#"genCA "the ca" 365"#)
        let leaf = try pair(
            #"genSignedCert "web" (list "192.0.2.1" "::1" "::ffff:192.0.2.2") (list "a.test" "*.b.test") 2 "#
                + "(buildCustomCert (b64enc .cert) (b64enc .key))", ["cert": ca.certificate, "key": ca.key])
        let text = try shell(
            """
            \(Self.verify) -CAfile ca -purpose sslserver -verify_hostname x.b.test -verify_ip 192.0.2.2 leaf
            \(Self.verify) -CAfile ca -purpose sslclient leaf
            test "$(openssl x509 -in leaf -pubkey -noout)" = "$(openssl pkey -in key -pubout)"
            openssl x509 -in leaf -text -noout -nameopt compat
            """, files: ["ca": ca.certificate, "leaf": leaf.certificate, "key": leaf.key])
        for part in [
            "leaf: OK\nleaf: OK\n", "CN=the ca", "CN=web", "(2048 bit)", "CA:FALSE", "Authority Key Identifier",
            "Not Before: Feb 29 12:00:00 2024", "Not After : Mar  2 12:00:00 2024",
            "DNS:a.test, DNS:*.b.test, IP Address:192.0.2.1, IP Address:0:0:0:0:0:0:0:1, IP Address:192.0.2.2",
        ] { #expect(text.contains(part), "\(part) in \(text)") }
    }

    @Test(arguments: ["rsa:2048", "ed25519", "ec -pkeyopt ec_paramgen_curve:P-384"])
    func `take the keys and CAs of openssl`(_ algorithm: String) throws {
        let parts = try shell(
            "openssl req -x509 -newkey \(algorithm) -nodes -subj /O=Shop/CN=root -keyout k -out c 2>log; cat c; echo '|'; cat k"
        ).split(separator: "|").map(String.init)
        let data = ["cert": parts[0], "key": parts[1]]
        let custom = "buildCustomCert (b64enc .cert) (b64enc .key)"
        #expect(try pair(custom, data) == (parts[0], parts[1]))
        #expect(try rendered("{{ \(custom) }}", data).warnings == [])
        let files = [
            "root": parts[0], "key": parts[1], "ca": try pair(#"genCAWithKey "ca" 1 .key"#, data).certificate,
            "self": try pair(#"genSelfSignedCertWithKey "self" nil nil 1 .key"#, data).certificate,
            "leaf": try pair(#"genSignedCertWithKey "leaf" nil nil 1 (\#(custom)) .key"#, data).certificate,
        ]
        let text = try shell(
            """
            openssl verify -no_check_time -CAfile root leaf
            for c in ca self; do \(Self.verify) -check_ss_sig -CAfile $c $c; done
            for c in ca self leaf; do openssl x509 -in $c -pubkey -noout > public; openssl pkey -in key -pubout | cmp public; done
            openssl x509 -in ca -noout -ext basicConstraints | grep -o CA:.*
            """, files: files)
        #expect(text == "leaf: OK\nca: OK\nself: OK\nCA:TRUE\n")
    }

    @Test func `may sign themselves with a new key`() throws {
        let made = try pair(#"genSelfSignedCert "self" nil (list "a.test") 1"#)
        #expect(made.key.hasPrefix("-----BEGIN RSA PRIVATE KEY-----"))
        #expect(
            try shell(
                "\(Self.verify) -check_ss_sig -CAfile c -verify_hostname a.test c", files: ["c": made.certificate])
                == "c: OK\n")
    }

    @Test(arguments: [
        (#"genSelfSignedCertWithKey "a" (list "a.test") nil 1 .key"#, "a.test is not an IP address"),
        (#"genSelfSignedCertWithKey "a" nil (list 1) 1 .key"#, "must hold strings only"),
        (#"genSelfSignedCertWithKey "a" nil (list "é") 1 .key"#, "is not ASCII"),
        (#"genCAWithKey "a" 9223372036854775807 .key"#, "days are supported"),
        (#"genCAWithKey "a" 1 """#, "the private key is not PEM"),
        (#"genCAWithKey "a" 1 .cert"#, "CERTIFICATE is not an unencrypted private key"),
        (#"genSignedCertWithKey "a" nil nil 1 "ca" .key"#, "argument 5 must be a certificate"),
        (
            #"genSignedCertWithKey "a" nil nil 1 (buildCustomCert (b64enc .cert) (genPrivateKey "ecdsa" | b64enc)) .key"#,
            "does not match"
        ),
        ("buildCustomCert .cert .key", "argument 1 is not valid base64"),
        ("buildCustomCert (b64enc .key) (b64enc .key)", "is not a certificate"),
        (#"buildCustomCert (b64enc .cert) (b64enc "text")"#, "the private key is not PEM"),
    ])
    func `reject bad arguments`(_ action: String, _ message: String) throws {
        let ca = try pair(#"genCAWithKey "ca" 1 (genPrivateKey "ecdsa")"#)
        let said = problem("{{ \(action) }}", ["cert": ca.certificate, "key": ca.key])
        #expect(said.hasPrefix("werf.yaml:1:4: ") && said.contains(message), "\(said)")
    }
}
