// What names a commit of a remote repository.

package enum RemoteRevision: Sendable, Hashable, CustomStringConvertible {
    case defaultBranch
    case branch(String)
    case tag(String)
    /// A whole id, or its first four or more digits.
    case commit(String)
    /// A whole name, such as `refs/pull/7/head`; any other text is a branch, else a tag, else a name below `refs/`.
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
