// The parts of a Dockerfile's text that only build checks and outlines read.

package struct SourceNotes: Sendable, Equatable {
    /// By the first line of an instruction, the comments above it, trimmed and without `#`. As in BuildKit, an empty comment
    /// drops those before it, and an empty line does not.
    package internal(set) var comments: [Int: [String]] = [:]
    /// The lines of the instructions that have an empty line inside.
    package internal(set) var emptyContinuations: [ClosedRange<Int>] = []

    /// What a comment `# NAME TEXT` says of the stage or argument that is declared at `location`.
    package func description(of name: String?, at location: SourceLocation) -> String {
        guard let name, let line = comments[location.line]?.first(where: { $0.hasPrefix(name + " ") }) else {
            return ""
        }
        return String(line.dropFirst(name.count + 1))
    }
}
