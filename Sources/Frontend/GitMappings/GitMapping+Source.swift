// Describes a git mapping for the variable WERF_GIT_SOURCES (Stapel.md#shell-commands).
import FileTrees
import Git
import GoCompat
import Projects

extension GitMapping {
    /// Returns the mapping's object as Go's encoder writes it, with werf's order of keys.
    func sourceJSON(at commit: Commit) -> String {
        var (tag, branch): (String?, String?)
        if case .tag(let name) = remote?.revision { tag = name }
        if case .branch(let name) = remote?.revision { branch = name }
        let members: KeyValuePairs<String, String?> = [
            "source": remote.map { Self.publicAddress($0.url) } ?? ".", "tag": tag, "branch": branch,
            "commit": commit.id.hex,
            "commitDate": commit.committedAtText,
            "add": String(files.add.unicodeScalars.dropFirst()), "to": files.to,
        ]
        let texts = members.map { "\"\($0)\":" + ($1.map { GoJSONString.quoted($0) } ?? "null") }
        return "{" + texts.joined(separator: ",") + "}"
    }

    /// Commands may write the address into the image, so it has no user, password, query or fragment.
    private static func publicAddress(_ text: String) -> String {
        let url = RemoteURL(text)
        var address = url.description[...]
        if !url.isLocalPath, !text.contains("://"), let at = address.prefix(while: { $0 != "/" }).lastIndex(of: "@") {
            address = address[at...].dropFirst()
        }
        return String(address.prefix { $0 != "?" && $0 != "#" })
    }
}
