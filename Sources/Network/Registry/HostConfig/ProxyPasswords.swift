// Finds the passwords in proxy variables, so that logs can mask them.
import GoCompat
import HTTPClient

package enum ProxyPasswords {
    /// Each password as it is written, decoded, encoded again, and in a `Proxy-Authorization` header.
    ///
    /// - Parameter entries: `NAME=value`. Those count whose name ends with `proxy` in any case, as `npm_config_proxy` does.
    package static func spellings(in entries: [String]) -> [[UInt8]] {
        entries.flatMap { entry -> [String] in
            // A password that should have been encoded may hold `@` or `/`, so the login ends at the last `@`.
            guard let end = entry.utf8.lastIndex(of: UInt8(ascii: "@")),
                case (let name, let start?) = goCut(String(entry[..<end]), at: "="),
                name.lowercased().hasSuffix("proxy")
            else { return [] }
            return spellings(ofLogin: String(start.firstRange(of: "://").map { start[$0.upperBound...] } ?? start[...]))
        }.map { Array($0.utf8) }
    }

    package static func spellings(in variables: [String: String]) -> [[UInt8]] {
        spellings(in: variables.map { $0.key + "=" + $0.value })
    }

    private static func spellings(ofLogin login: String) -> [String] {
        guard !login.isEmpty else { return [] }
        let (user, password) = goCut(login, at: ":")
        // Without a password, the user is a token.
        let secret = password.flatMap { $0.isEmpty ? nil : $0 } ?? user
        let decoded = WebAddress.decoded(secret)
        let header = Base64.encode(Array((WebAddress.decoded(user) + ":" + WebAddress.decoded(password ?? "")).utf8))
        // A mask skips values of a few bytes, so a short password is hidden as a part of the login.
        return [secret, decoded, APIClient.strictlyEncoded(decoded), header, login]
    }
}
