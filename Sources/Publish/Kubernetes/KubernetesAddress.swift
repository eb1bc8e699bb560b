// `kubernetes://NAMESPACE[:CONTEXT][@(base64:DATA|PATH)]`: where werf keeps locks in ConfigMaps.

package struct KubernetesAddress: Hashable, Sendable {
    package enum Config: Hashable, Sendable {
        /// base64 of a kubeconfig. Never printed: it may hold keys.
        case data(String)
        case path(String)
    }

    package let namespace: String
    /// Nil: the current one.
    package let context: String?
    /// Nil: what the environment names.
    package let config: Config?

    package static let scheme = "kubernetes://"
    private static let dataPrefix = "base64:"
    /// Of a name in Kubernetes (RFC 1123 label).
    private static let namespaceBytesMax = 63

    package init(_ text: String, isFile: (String) -> Bool) throws(KubernetesError) {
        let rest = text.dropFirst(Self.scheme.count)
        let sign = Self.configSign(rest, isFile)
        config = sign.flatMap { Self.config(rest[rest.index(after: $0)...]) }
        let names = rest[..<(sign ?? rest.endIndex)].split(
            separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        namespace = String(names.first ?? "")
        context = names.count > 1 && !names[1].isEmpty ? String(names[1]) : nil
        guard Self.isNamespace(namespace) else {
            throw KubernetesError(
                "\"\(namespace)\" is not a valid namespace: write kubernetes://NAMESPACE, where NAMESPACE has "
                    + "lower-case letters, digits and dashes; werf's default is werf-synchronization")
        }
    }

    /// The `@` behind which a config is named. werf takes the first `@`, so a config there goes first; where there is none,
    /// the sign belongs to a context as `admin@cluster`, and a later one counts.
    private static func configSign(_ text: Substring, _ isFile: (String) -> Bool) -> Substring.Index? {
        let signs = text.indices.filter { text[$0] == "@" }
        func rest(_ sign: Substring.Index) -> Substring { text[text.index(after: sign)...] }
        return signs.first { rest($0).hasPrefix(dataPrefix) || isFile(String(rest($0))) }
            // It is said later that this file is missing.
            ?? signs.first { rest($0).isEmpty || rest($0).hasPrefix("/") || rest($0).hasPrefix(".") }
    }

    private static func config(_ text: Substring) -> Config? {
        guard !text.isEmpty else { return nil }
        return text.hasPrefix(dataPrefix) ? .data(String(text.dropFirst(dataPrefix.count))) : .path(String(text))
    }

    static func isNamespace(_ name: String) -> Bool {
        !name.isEmpty && name.utf8.count <= namespaceBytesMax && !name.hasPrefix("-") && !name.hasSuffix("-")
            && name.utf8.allSatisfy { (0x30...0x39).contains($0) || (0x61...0x7A).contains($0) || $0 == 0x2D }
    }
}
