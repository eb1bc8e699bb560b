// Sources of ADD that are no files of the context: addresses of files and of git repositories.
import Stages

package enum RemoteText {
    static func kind(_ text: String) -> CopyWork.SourceKind {
        isRepository(text) ? .repository : isWeb(text) ? .remoteFile : .pattern
    }

    /// A file to fetch. Only lower-case schemes count: `HTTP://a` is a path, as in BuildKit.
    package static func isFile(_ text: String) -> Bool { isWeb(text) && !isRepository(text) }

    /// `git://`, `ssh://`, `user@host:path`, or a web address whose path ends in `.git`.
    package static func isRepository(_ text: String) -> Bool {
        if text.hasPrefix("git://") || text.hasPrefix("ssh://") { return true }
        if isWeb(text) {
            return text.prefix { $0 != "?" && $0 != "#" }.hasSuffix(".git")
        }
        guard let at = text.firstIndex(of: "@"), let colon = text[at...].firstIndex(of: ":") else { return false }
        return isWord(text[..<at]) && isWord(text[text.index(after: at)..<colon])
    }

    /// With its port; nil for what is no web address.
    static func webHost(_ text: String) -> Substring? {
        guard isWeb(text) else { return nil }
        return text.drop { $0 != "/" }.dropFirst(2).prefix { $0 != "/" }.split(separator: "@").last
    }

    /// For an image's history: the user and password of a web address often hold a token.
    package static func withoutCredentials(_ text: String) -> String {
        guard let host = webHost(text) else { return text }
        return text.prefix { $0 != "/" } + "//" + text[host.startIndex...]
    }

    private static func isWeb(_ text: String) -> Bool { text.hasPrefix("http://") || text.hasPrefix("https://") }

    private static func isWord(_ text: Substring) -> Bool {
        !text.isEmpty
            && text.utf8.allSatisfy {
                (48...57).contains($0) || (65...90).contains($0) || (97...122).contains($0) || "-_.".utf8.contains($0)
            }
    }
}
