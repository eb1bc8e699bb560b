// What names a commit of a remote repository, and the credentials that it is fetched with.

package enum RemoteRevision: Sendable, Hashable, CustomStringConvertible {
    case defaultBranch
    case branch(String)
    case tag(String)
    /// A whole id, or its first four or more digits.
    case commit(String)
    /// A whole name, such as `refs/pull/7/head`; any other text is a branch if there is one, else a tag.
    case reference(String)

    package var description: String {
        switch self {
        case .defaultBranch: "default branch"
        case .branch(let name): "branch \(name.debugDescription)"
        case .tag(let name): "tag \(name.debugDescription)"
        case .commit(let id): "commit \(id.debugDescription)"
        case .reference(let name): "branch or tag \(name.debugDescription)"
        }
    }

    /// False for what git would take for a pattern, a refspec or an expression (git-check-ref-format(1)).
    var isWellFormed: Bool {
        switch self {
        case .defaultBranch: true
        case .commit(let id): (4...64).contains(id.utf8.count) && id.allSatisfy { $0.isASCII && $0.isHexDigit }
        case .branch(let name), .tag(let name), .reference(let name):
            !name.isEmpty && !name.contains("..") && !name.contains("@{")
                && !name.utf8.contains { $0 <= 0x20 || $0 == 0x7f || "~^:?*[\\".utf8.contains($0) }
        }
    }
}

/// Given to git in its environment, for the scheme, host and port of one URL only.
package struct BasicAuth: Sendable, Hashable, CustomStringConvertible {
    let username: String
    let password: String

    /// A line break at the end of `password`, as a file has it, is no part of it.
    package init(username: String, password: String) {
        var password = password[...]
        while password.last?.isNewline == true { password.removeLast() }
        (self.username, self.password) = (username, String(password))
    }

    package var description: String { "credentials of \(username)" }

    /// git-credential(1) allows no line break or NUL in a value.
    var isWellFormed: Bool { !(username + password).utf8.contains { [0, 0x0a, 0x0d].contains($0) } }

    var variables: [String] { ["WEFT_GIT_USERNAME=\(username)", "WEFT_GIT_PASSWORD=\(password)"] }

    /// The empty value drops the user's helpers, which would store the password. `printf` is built into the shell.
    func config(for url: RemoteURL) -> [GitConfig.Entry] {
        guard let origin = url.httpOrigin else { return [] }
        let helper =
            #"!f() { test "$1" != get || printf 'username=%s\npassword=%s\n' "$WEFT_GIT_USERNAME" "$WEFT_GIT_PASSWORD"; }; f"#
        return [("credential.\(origin).helper", ""), ("credential.\(origin).helper", helper)]
    }
}
