// Parsing and signatures. The openssl command made the keys and the signatures in Inputs.
import Foundation
import Testing

@testable import OIDC

func input(_ name: String) throws -> String {
    try String(
        contentsOf: URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Inputs/" + name),
        encoding: .utf8)
}

func keySet(replacing old: String = "keys", with new: String = "keys") throws -> KeySet {
    try #require(KeySet(json: Array(try input("keys.json").replacing(old, with: new).utf8)))
}

/// Empty when nothing is thrown.
func refusal(_ work: () throws -> some Any) -> String {
    do { _ = try work() } catch { return "\(error)" }
    return ""
}

@Suite struct `An OIDC token` {
    private func signed(_ name: String) throws -> [String] {
        let line = try #require(try input("tokens.txt").split(separator: "\n").first { $0.hasPrefix(name) })
        return line.dropFirst(name.count + 1).components(separatedBy: ".")
    }

    private func encoded(_ json: String) -> String { Data(json.utf8).base64EncodedString() }

    private func token(_ claims: String = "{}", header: String = #"{"alg":"RS256"}"#) throws -> IDToken {
        try IDToken("\(encoded(header)).\(encoded(claims)).")
    }

    private func verified(_ parts: [String], by keys: KeySet? = nil) -> String {
        refusal { try IDToken(parts.joined(separator: ".")).requireSignature(by: keys ?? keySet()) }
    }

    @Test(arguments: ["RS256", "ES256", "ES384", "ES512"]) func `is valid only as it was signed`(_ name: String) throws
    {
        let parts = try signed(name)
        #expect(verified(parts) == "")
        let otherAlgorithm = encoded(#"{"alg":"\#(name == "RS256" ? "ES256" : "RS256")","kid":"\#(name)"}"#)
        let changes = [
            (0, otherAlgorithm), (1, encoded(#"{"sub":"root"}"#)), (2, ""), (2, String(parts[2].dropLast(4))),
            (2, String(repeating: "A", count: parts[2].count)),
        ]
        for (index, text) in changes {
            var changed = parts
            changed[index] = text
            #expect(verified(changed) == "the token's signature is invalid")
        }
    }

    @Test(arguments: [
        ("short", "keys", "keys"), ("RS256", "AQAB", "AQ"), ("RS256", #""RSA""#, #""oct""#),
        ("ES256", "P-256", "P-384"),
        ("RS256", #""kty""#, #""use": "enc", "kty""#), ("RS256", #""kty""#, #""alg": "PS256", "kty""#),
    ]) func `is not verified with an unfit key`(_ name: String, _ old: String, _ new: String) throws {
        #expect(try verified(signed(name), by: keySet(replacing: old, with: new)).hasSuffix("has no such key"))
    }

    @Test(arguments: [#"{"alg":"none"}"#, #"{"alg":"HS256"}"#, #"{"alg":"rs256"}"#, "{}", #"{"alg":["none","RS256"]}"#])
    func `needs an asymmetric algorithm`(_ header: String) {
        #expect(refusal { try token(header: header) }.hasPrefix("the token's `alg` is "))
    }

    @Test func `is refused when it is malformed`() throws {
        for text in ["", "..", "a.b", try signed("ES256").joined(separator: ".") + ".a"] {
            #expect(refusal { try IDToken(text) }.hasPrefix("the token is not a JWT"))
        }
        #expect(refusal { try token("[]") }.hasPrefix("the token is not a JWT"))
        #expect(refusal { try token(header: #"{"alg":"RS256","crit":["b64"]}"#) }.contains("`crit`"))
        #expect(refusal { try IDToken(String(repeating: "a", count: 20_000)) }.contains("16384"))
    }

    @Test(arguments: [(#""m""#, true), (#"["m"]"#, true), (#"["m","n"]"#, false), (#""mm""#, false), ("null", false)])
    func `has one audience`(_ audience: String, _ isGood: Bool) throws {
        let token = try token(#"{"aud":\#(audience)}"#)
        #expect(refusal { try token.requireAudience("m") }.isEmpty == isGood)
    }

    @Test(arguments: [
        (#""exp":971"#, ""), (#""exp":970"#, "`exp`"), ("", "`exp`"), (#""exp":9223372036854775807"#, "`exp`"),
        (#""exp":"nan""#, "`exp`"), (#""exp":2e3,"nbf":1030.5"#, ""), (#""exp":2000,"nbf":1031"#, "`nbf`"),
        (#""exp":2000,"iat":1031"#, "`iat`"), (#""exp":2000,"nbf":"soon""#, "`nbf`"),
    ]) func `is current within 30 seconds`(_ claims: String, _ failed: String) {
        let text = refusal { try token("{\(claims)}").requireCurrent(now: 1_000) }
        #expect(failed.isEmpty ? text.isEmpty : text.contains(failed), "\(text)")
    }

    @Test func `has few values and levels`() {
        func isParsed(_ text: String) -> Bool { BoundedJSON.parse(Array(text.utf8)) != nil }
        #expect(isParsed("[[[[[[[[1]]]]]]]]") && !isParsed("[[[[[[[[[1]]]]]]]]]"))
        #expect(isParsed(#"["\"[[[[[[[[["]"#) && !isParsed(#"["\\","]]",[[[[[[[[1]]]]]]]]]"#))
        #expect(isParsed("\(Array(1...1_000))") && !isParsed("\(Array(0...1_000))"))
        #expect(!isParsed("[\01\0]\0"))
    }

    @Test func `has its claims as texts`() throws {
        let claims = try token(#"{"a.io":{"b":{"c":"d"}},"n":9007199254740993,"t":true,"l":["x","y"],"z":null}"#).claims
        #expect(claims == TokenClaims(["a.io.b.c": ["d"], "n": ["9007199254740993"], "t": ["true"], "l": ["x", "y"]]))
    }
}
