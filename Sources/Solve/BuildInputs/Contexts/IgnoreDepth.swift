// Which directories the patterns of an ignore file can look into.
import FileTrees
import GoCompat

/// Errs on the side of looking: only a pattern's literal elements and its depth rule a directory out.
struct IgnoreDepth: Sendable {
    private struct Pattern {
        /// Up to the first one that may match a slash; nil matches any name.
        var elements: [PathBytes?] = []
        var isUnbounded = false
    }

    private let patterns: [Pattern]

    var isEmpty: Bool { patterns.isEmpty }

    init(_ ignore: IgnorePatterns) {
        patterns = ignore.texts.map { text in
            var pattern = Pattern()
            for element in Array(text.utf8).split(separator: GoPath.slash) {
                pattern.isUnbounded =
                    element.contains(where: "[\\".utf8.contains) || element.firstRange(of: "**".utf8) != nil
                if pattern.isUnbounded { break }
                let isLiteral = element.allSatisfy { $0 < 0x80 && !"*?!".utf8.contains($0) }
                pattern.elements.append(isLiteral ? PathBytes(element) : nil)
            }
            return pattern
        }
    }

    /// False when all that `directory` holds is ignored, or not, as the directory itself is.
    func mayDiffer(inside directory: PathBytes) -> Bool {
        let names = directory.split(separator: GoPath.slash)
        return patterns.contains { pattern in
            (pattern.isUnbounded || pattern.elements.count > names.count)
                && zip(pattern.elements, names).allSatisfy { $0?.elementsEqual($1) ?? true }
        }
    }
}
