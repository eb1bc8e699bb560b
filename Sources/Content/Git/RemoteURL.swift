// The address of a git repository: a URL, scp's `host:path`, or a local path.

/// Its description leaves out user and password, which often hold a token.
package struct RemoteURL: Sendable, Hashable, CustomStringConvertible {
    package let text: String

    package init(_ text: String) { self.text = text }

    /// Relative to the remote of the superproject.
    package var isRelative: Bool { text.hasPrefix("./") || text.hasPrefix("../") }

    /// False for what could pass for an option, or for a further line of a credential helper's input.
    var isWellFormed: Bool { !text.isEmpty && !text.hasPrefix("-") && !text.utf8.contains { $0 < 0x20 } }

    /// Neither a URL nor scp's `host:path`.
    package var isLocalPath: Bool { authority == nil && pathStart == text.startIndex }

    /// False for what makes git start a remote helper, such as `ext::COMMAND`.
    var hasStandardTransport: Bool {
        if text.drop(while: { $0.isLetter || $0.isNumber || "+-.".contains($0) }).hasPrefix("::") { return false }
        return scheme.map(["http", "https", "ssh", "git", "file", "git+ssh", "ssh+git"].contains) ?? true
    }

    private var scheme: String? { text.firstRange(of: "://").map { String(text[..<$0.lowerBound]) } }

    /// Scheme, host and port; nil unless the scheme is HTTP or HTTPS.
    var httpOrigin: String? {
        guard let scheme, let authority, ["http", "https"].contains(scheme) else { return nil }
        return "\(scheme)://\(authority[(userInfo?.endIndex ?? authority.startIndex)...])"
    }

    /// `base` counts as a directory. Each leading `../` takes one element off its path, and never its host.
    package func resolved(against base: RemoteURL) throws(GitError) -> RemoteURL {
        let start = base.pathStart
        var elements = base.text[start...].split(separator: "/")
        var rest = text.split(separator: "/")[...]
        while let first = rest.first, first == "." || first == ".." {
            rest.removeFirst()
            if first == "..", elements.popLast() == nil { throw .badRemoteURL("\(self), relative to \(base)") }
        }
        let isRooted = base.text[start...].hasPrefix("/") || base.authority != nil
        return RemoteURL(base.text[..<start] + (isRooted ? "/" : "") + (elements + rest).joined(separator: "/"))
    }

    /// Between `://` and the path.
    private var authority: Substring? {
        text.firstRange(of: "://").map { text[$0.upperBound...].prefix { $0 != "/" } }
    }

    private var pathStart: String.Index {
        if let authority { return authority.endIndex }
        return text.prefix { $0 != "/" }.lastIndex(of: ":").map(text.index(after:)) ?? text.startIndex
    }

    /// `user:password@`
    private var userInfo: Substring? {
        authority.flatMap { authority in authority.lastIndex(of: "@").map { authority[...$0] } }
    }

    package var description: String {
        userInfo.map { String(text[..<$0.startIndex] + text[$0.endIndex...]) } ?? text
    }

    /// `host/path`, which is the same for the HTTPS and SSH addresses of a repository.
    package var hostAndPath: String {
        let host = (authority ?? text[..<pathStart]).split(separator: "@").last?.prefix { $0 != ":" } ?? ""
        let path = text[pathStart...].split(separator: "/").joined(separator: "/")
        return host.lowercased() + "/" + path.dropLast(path.hasSuffix(".git") ? ".git".count : 0)
    }

    /// Without credentials, but with the user that ssh logs in as.
    package var publicText: String {
        guard httpOrigin == nil, let userInfo else { return description }
        let user = userInfo.dropLast().prefix { $0 != ":" }
        return String(text[..<userInfo.startIndex]) + user + "@" + text[userInfo.endIndex...]
    }

    /// `message` without the password; a user name alone may be a token, too.
    func redacting(_ message: String) -> String {
        userInfo.map { message.replacing("://" + $0, with: "://") } ?? message
    }
}
