// Identifies the sets of files that steps read from the host that started the build.
package import Digests

/// A key names a set of files that only the build's client has, so that a node can ask for it. It says which files are
/// meant, and is no hash of their contents.
package enum ContextKey: Sendable {
    /// What these patterns take of the image's build context.
    case sources([String])
    /// The same of a `ContentSource.directory`.
    case directory(String, patterns: [String])
    /// Files of a commit, by the id under which the build registered them: of a git mapping, or of a repository of ADD.
    case git(BlobDigest)
    /// The one file that ADD downloads.
    case download(url: String)

    /// As requests to nodes spell it. Patterns are cleaned, so none is empty.
    package var encoded: [String] {
        switch self {
        case .sources(let patterns): patterns
        case .directory(let name, let patterns): ["", "directory", name] + patterns
        case .git(let id): ["", "git", id.hex]
        case .download(let url): ["", url]
        }
    }

    package init(encoded words: [String]) {
        if words.count == 3, words.starts(with: ["", "git"]), let id = BlobDigest(hex: words[2]) {
            self = .git(id)
        } else if words.count >= 3, words.starts(with: ["", "directory"]) {
            self = .directory(words[2], patterns: Array(words[3...]))
        } else if words.count == 2, words[0].isEmpty {
            self = .download(url: words[1])
        } else {
            self = .sources(words)
        }
    }
}

/// By bytes: strings are equal across Unicode forms, and paths are not.
extension ContextKey: Hashable, Comparable {
    private var bytes: [[UInt8]] { encoded.map { Array($0.utf8) } }

    package static func == (left: Self, right: Self) -> Bool {
        left.encoded.elementsEqual(right.encoded) { $0.utf8.elementsEqual($1.utf8) }
    }

    package static func < (left: Self, right: Self) -> Bool {
        left.bytes.lexicographicallyPrecedes(right.bytes) { $0.lexicographicallyPrecedes($1) }
    }

    package func hash(into hasher: inout Swift.Hasher) { hasher.combine(bytes) }
}

extension ContextKey: CustomStringConvertible {
    package var description: String {
        switch self {
        case .sources(let patterns): patterns.joined(separator: " ")
        case .directory(let name, let patterns): patterns.joined(separator: " ") + (name.isEmpty ? "" : " of \(name)")
        case .git(let id): "git \(id.hex)"
        case .download(let url): url
        }
    }
}
