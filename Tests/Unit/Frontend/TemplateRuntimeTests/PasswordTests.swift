// Password hashes, derived passwords and AES in templates, against published vectors, htpasswd and openssl.
import Foundation
import Templates
import TestSupport
import Testing

@Suite(.tags(.io)) struct `Passwords in templates` {
    /// The vectors of sprig's tests.
    @Test(arguments: [
        (1, "long", "ZedaFaxcZaso9*"), (2, "long", "Fovi2@JifpTupx"), (1, "maximum", "pf4zS1LjCg&LjhsZ7T2~"),
        (1, "medium", "ZedJuz8$"), (1, "basic", "pIS54PLs"), (1, "short", "Zed5"), (1, "pin", "6685"),
        (1, "huge", "cannot find password template huge"),
    ])
    func `are derived as by sprig, without a warning`(_ counter: Int, _ type: String, _ expected: String) throws {
        let (text, warnings) = try rendered(
            #"{{ derivePassword \#(counter) "\#(type)" "password" "user" "example.com" }}"#)
        #expect(text == expected)
        #expect(warnings == [])
    }

    @Test(arguments: ["pässword", "", String(repeating: "x", count: 72)])
    func `are hashed so that htpasswd verifies them`(_ password: String) throws {
        let line = try render(#"{{ htpasswd "me" .password }}"#, ["password": password])
        #expect(line.hasPrefix("me:$2a$10$") && line.count == 63)
        let script = "htpasswd -iv users me < right; htpasswd -iv users me < wrong"
        let said = try shell(script, files: ["users": line + "\n", "right": password + "\n", "wrong": "other\n"])
        #expect(said == "Password for user me correct.\npassword verification failed\n")
    }

    @Test func `get a new salt each time, and sprig's messages`() throws {
        #expect(try render(#"{{ eq (bcrypt "p") (bcrypt "p") }}"#) == "false")
        #expect(try render(#"{{ htpasswd "a:b" "p" }}"#) == "invalid username: a:b")
        #expect(try render(#"{{ repeat 73 "x" | bcrypt }}"#).hasSuffix("password length exceeds 72 bytes"))
        #expect(problem(#"{{ bcrypt "a\x00b" }}"#).contains("NUL"))
        #expect(problem(#"{{ derivePassword -1 "pin" "" "" "" }}"#).contains("the counter must be"))
    }

    @Test(
        arguments: ["k", String(repeating: "long", count: 10)],
        ["é", "sixteen bytes...", String(repeating: "text", count: 9)])
    func `encrypt what openssl decrypts, and the reverse`(_ password: String, _ text: String) throws {
        func hex(_ bytes: some Sequence<UInt8>) -> String {
            bytes.map { String(Int($0) + 256, radix: 16).dropFirst() }.joined()
        }
        let key = hex((Array(password.utf8) + repeatElement(0, count: 32)).prefix(32))
        let ours = try #require(Data(base64Encoded: render("{{ encryptAES .p .t }}", ["p": password, "t": text])))
        let body = ours.dropFirst(16).base64EncodedString()
        #expect(
            try shell(
                "openssl enc -d -aes-256-cbc -a -A -K \(key) -iv \(hex(ours.prefix(16))) -in c", files: ["c": body])
                == text)

        let iv = "0123456789abcdef"
        let theirs = try shell(
            "(printf \(iv); openssl enc -aes-256-cbc -K \(key) -iv \(hex(iv.utf8)) -in t) | base64", files: ["t": text])
        let (plain, warnings) = try rendered("{{ decryptAES .p .c }}", ["p": password, "c": theirs])
        #expect(plain == text)
        #expect(warnings == [])
    }

    @Test func `decrypt nothing but ciphertexts`() throws {
        #expect(try render(#"{{ encryptAES "k" "" }}{{ decryptAES "k" "" }}"#) == "")
        for text in ["!", "AAAA", Data(count: 16).base64EncodedString(), Data(count: 33).base64EncodedString()] {
            #expect(problem(#"{{ decryptAES "k" .c }}"#, ["c": text]).contains("is not what `encryptAES` returns"))
        }
        #expect(problem(#"{{ encryptAES "k" "secret" | decryptAES "wrong" }}"#).contains("Check the password"))
    }
}
