// Seeded contexts, sources and single edits, from so few names that they often meet.
import TestSupport

struct RandomContext {
    private static let names = ["a", "a", "b", "b", "ab", "[a]", "a*", "é"]
    private static let wildcards = [
        "*", "*", "**", "?", "a*", "*b", "[ab]", "[^a]", "a[^x]b", "\\[a]*", "[[]a]", "a**",
    ]

    var numbers: SeededNumbers

    mutating func state() -> ContextState {
        var state = ContextState(entries: [:], ignored: ignorePatterns())
        for _ in 0..<4 + below(12) { put(entry(), at: path(), in: &state) }
        if below(4) == 0 { state.added = [one(of: state.entries.keys.sorted())] }
        if below(2) == 0 { state.added = state.added.map { String($0.prefix { $0 != "/" }) } }
        return state
    }

    /// Mostly the path of a file with some elements dropped or replaced by wildcards.
    mutating func sources(in state: ContextState) -> [String] {
        (0...below(4) / 3).map { _ in
            var parts = one(of: state.entries.keys.sorted()).split(separator: "/").map(String.init)
            if below(3) == 0 { parts.removeLast() } else if below(4) == 0 { parts.append(one(of: Self.names)) }
            parts = parts.map { below(3) == 0 ? one(of: Self.wildcards) : $0 }
            if parts.count > 1, below(4) == 0 { parts.insert(".", at: 1 + below(parts.count - 1)) }
            return parts.isEmpty ? "." : parts.joined(separator: "/")
        }
    }

    mutating func ignorePatterns() -> [String] {
        (0..<below(4)).map { index in
            let parts = (0...below(2)).map { _ in one(of: below(3) == 0 ? Self.wildcards : Self.names) }
            return (index > 0 && below(2) == 0 ? "!" : "") + parts.joined(separator: "/")
        }
    }

    mutating func edited(_ before: ContextState) -> ContextState {
        var state = before
        let chosen = one(of: state.entries.keys.sorted())
        switch (below(7), state.entries[chosen]) {
        case (0, _): state.ignored = ignorePatterns()
        case (1, _): put(entry(), at: path(), in: &state)
        case (2, _) where state.entries.count > 1: state.entries[chosen] = nil
        case (3, let entry?):
            state.entries[chosen] = nil
            put(entry, at: path(), in: &state)
        case (4, .file(let text, let isExecutable)): state.entries[chosen] = .file(text, isExecutable: !isExecutable)
        // The same blob as another kind.
        case (4, .link(let target)): state.entries[chosen] = .file(target)
        default: state.entries[chosen] = entry()
        }
        state.added = before.added.filter { added in state.entries.keys.contains { ($0 + "/").hasPrefix(added + "/") } }
        return state
    }

    /// Replaces what is in the way.
    private func put(_ entry: ContextState.Entry, at path: String, in state: inout ContextState) {
        state.entries = state.entries.filter { !$0.key.hasPrefix(path + "/") && !path.hasPrefix($0.key + "/") }
        state.entries[path] = entry
    }

    private mutating func entry() -> ContextState.Entry {
        guard below(3) == 0 else { return .file(String(below(10))) }
        let parts = (0...below(3)).map { _ in one(of: Self.names + ["..", "..", "."]) }
        return .link((below(3) == 0 ? "/" : "") + parts.joined(separator: "/"))
    }

    private mutating func path() -> String { (0...below(3)).map { _ in one(of: Self.names) }.joined(separator: "/") }
    private mutating func one(of choices: [String]) -> String { choices[below(choices.count)] }
    private mutating func below(_ count: Int) -> Int { Int.random(in: 0..<count, using: &numbers) }
}
