// Explains a source that is missing from a context because git ignores it.
import FileTrees
import GoCompat

extension ContextTree {
    /// What to do about the first of `sources` that only the disk has; nil when git ignores none. Runs git.
    package func ignoredSourceHint(_ sources: [String]) -> String? {
        for source in sources {
            let path = PathBytes(GoPath.clean("/" + source).utf8.dropFirst())
            guard !path.isEmpty, let file = tree.firstIgnoredFile(fromTop(path)) else { continue }
            let elements = GoPath.elements(of: GoPath.relative(file, to: scope))
            let shown = GoPath.text(GoPath.joined(Array(elements.prefix(GoPath.elements(of: path).count))))
            return "\"\(shown)\" is on disk, but git ignores it, so it is not in the build context. List it in the "
                + "image's contextAddFiles and allow it in config.dockerfile.allowContextAddFiles of "
                + "werf-giterminism.yaml, or commit it with `git add -f`."
        }
        return nil
    }
}
