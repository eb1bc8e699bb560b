// Which tokens of a registry may be given to a node.
import Foundation
import Testing

@testable import Registry

@Suite struct `A token for another host` {
    private static let password = "correct-horse-battery"
    private static let now: Int64 = 1_700_000_000

    private static func base64(_ text: String) -> String { Data(text.utf8).base64EncodedString() }

    private static func jwt(_ claims: String) -> String {
        let payload = base64(claims).replacing("+", with: "-").replacing("/", with: "_").replacing("=", with: "")
        return "eyJhbGciOiJFUzI1NiJ9.\(payload).c2lnbmF0dXJl"
    }

    private static func decide(
        _ text: String, expiresIn: Int64? = 300, as credential: Credential = .password(user: "ci", password: password)
    ) -> SharedToken {
        SharedToken(text, expiresIn: expiresIn, path: "shop", credentials: [credential], now: now)
    }

    @Test func `is granted if it expires and names one repo`() {
        #expect(Self.decide("opaque") == .granted(.registryToken("opaque")))
        let token = Self.jwt(
            #"{"sub":"ci","exp":1700000300,"access":[{"name":"shop","actions":["push"]},{"name":"x","actions":[]}]}"#)
        #expect(Self.decide(token, expiresIn: nil) == .granted(.registryToken(token)))
    }

    @Test func `is withheld without an expiry`() {
        let withheld = SharedToken.withheld(reason: "the registry's token has no expiry")
        for seconds: Int64? in [nil, 0, -1] { #expect(Self.decide("opaque", expiresIn: seconds) == withheld) }
        #expect(Self.decide(Self.jwt(#"{"sub":"ci"}"#)) == withheld)
        #expect(Self.decide(Self.jwt(#"{"exp":"never"}"#)) == withheld)
    }

    @Test func `is withheld if it lasts more than a day`() {
        let withheld = SharedToken.withheld(reason: "the registry's token lasts more than 24 hours")
        #expect(Self.decide("opaque", expiresIn: 86_400) == .granted(.registryToken("opaque")))
        #expect(Self.decide("opaque", expiresIn: 86_401) == withheld)
        #expect(Self.decide(Self.jwt(#"{"exp":1e30}"#)) == withheld)
    }

    @Test func `is withheld if it is valid for another repo`() {
        let token = Self.jwt(#"{"exp":1700000300,"access":[{"name":"*","actions":["push"]}]}"#)
        #expect(Self.decide(token) == .withheld(reason: "the registry's token is valid for more than this repo"))
    }

    @Test(arguments: [
        password, "v1:\(password):x", base64(password), base64("ci:\(password)"), base64("ann:\(password)"),
        "t_" + base64("porter1:\(password)"), base64(base64(password)),
        jwt(#"{"exp":1700000300,"secret":"\#(password)"}"#),
        jwt(#"{"exp":1700000300,"auth":"\#(base64("ci:" + password))"}"#),
    ])
    func `is withheld if it contains the credential`(token: String) {
        let withheld = SharedToken.withheld(reason: "the registry's token contains the credential")
        #expect(Self.decide(token) == withheld)
        #expect(Self.decide(token, as: .identityToken(Self.password)) == withheld)
        #expect(Self.decide(token, as: .registryToken(Self.password)) == withheld)
    }
}
