// Where a COPY, ADD or mount takes its files from.

package enum ContentSource: Hashable, Sendable {
    /// The build context of the image, from a commit.
    case context
    /// A build context with Docker's rules, by its name in `--build-context`.
    case directory(String)
    case stage(StageIndex)
    /// An empty root: `FROM scratch` as a source.
    case scratch

    /// The name of the directory that is `docker build`'s operand.
    package static let mainDirectory = ""

    /// Whether its files are those of the host that started the build.
    package var isContext: Bool { key(of: []) != nil }

    /// Names what `patterns` take of it; nil unless it is a context.
    package func key(of patterns: [String]) -> ContextKey? {
        switch self {
        case .context: .sources(patterns)
        case .directory(let name): .directory(name, patterns: patterns)
        case .stage, .scratch: nil
        }
    }
}

extension StageWork {
    /// What its COPY, ADD or mounts take of build contexts.
    package var sourceKeys: [ContextKey] {
        if case .copy(let copy) = self {
            return copy.source == .context && copy.patterns.isEmpty
                ? [] : copy.source.key(of: copy.patterns).map { [$0] } ?? []
        }
        return mounts.compactMap { mount in
            switch mount {
            case .bind(let from, let source, _, _): from.key(of: [PathText.relative(source)])
            case .cache(_, let from, let source, _, _, _, _, _, _): from?.key(of: [PathText.relative(source)])
            case .tmpfs, .secret, .hostPath, .ssh: nil
            }
        }
    }
}
