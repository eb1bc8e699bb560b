// The credentials with which a repository is fetched over HTTP.

import GoCompat

/// Given to git in its environment, for the scheme, host and port of one URL only.
package struct HTTPLogin: Sendable, Hashable, CustomStringConvertible {
    let username: String
    let password: String
    /// The value of `Authorization` that is sent without a challenge.
    private var header: String?

    /// A line break at the end of `password`, as a file has it, is no part of it.
    package init(username: String, password: String) {
        var password = password[...]
        while password.last?.isNewline == true { password.removeLast() }
        self.username = username
        self.password = String(password)
    }

    /// BuildKit's `GIT_AUTH_TOKEN`.
    package init(token: String) {
        self.init(username: "x-access-token", password: token)
        header = "Basic " + Base64.encode(Array("\(username):\(password)".utf8))
    }

    /// BuildKit's `GIT_AUTH_HEADER`. It answers no challenge.
    package init(header: String) {
        self.init(username: "", password: header)
        self.header = password
    }

    private var answersChallenges: Bool { header != password }

    package var description: String { "credentials of \(username)" }

    /// git-credential(1) allows no line break or NUL in a value.
    var isWellFormed: Bool { !(username + password).utf8.contains { [0, 0x0a, 0x0d].contains($0) } }

    var variables: [String] { ["WEFT_GIT_USERNAME=\(username)", "WEFT_GIT_PASSWORD=\(password)"] }

    /// The empty value drops the user's helpers, which would store the password. `printf` is built into the shell.
    func config(for url: RemoteURL) -> [GitConfig.Entry] {
        guard answersChallenges, let origin = url.httpOrigin else { return [] }
        let helper =
            #"!f() { test "$1" != get || printf 'username=%s\npassword=%s\n' "$WEFT_GIT_USERNAME" "$WEFT_GIT_PASSWORD"; }; f"#
        return [("credential.\(origin).helper", ""), ("credential.\(origin).helper", helper)]
    }

    /// Nil without a header. Redirects are off, since git would send the header to their target, too.
    func headerConfig(for url: RemoteURL) -> [GitConfig.Entry]? {
        guard let header, let origin = url.httpOrigin else { return nil }
        return [
            ("http.\(origin).extraHeader", "Authorization: " + header), ("http.\(origin).followRedirects", "false"),
        ]
    }
}
