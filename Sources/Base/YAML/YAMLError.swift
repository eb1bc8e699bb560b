// Why a text is not one YAML document, and where.

/// A position in a text. Both count from 1; columns count Unicode scalars.
package struct YAMLMark: Hashable, Sendable {
    package let line: Int
    package let column: Int

    package init(line: Int, column: Int) {
        self.line = line
        self.column = column
    }
}

package enum YAMLError: Error, Equatable {
    /// A character that YAML forbids.
    case character(problem: String, line: Int)
    case syntax(problem: String, YAMLMark)
    /// The keys are sorted; the mark is the first occurrence of the first of them.
    case duplicateKeys([String], YAMLMark)
    /// Lists and mappings are nested deeper than `YAMLValue.depthMax`.
    case tooDeep(YAMLMark)
    case outOfMemory
}
