// The property of every kind of context: its name tells results apart, and the selected files give what all files would.
import Linux
import Stages
import SystemPackage
import TestSupport
import Testing

struct SelectionProperty {
    /// What a context says of one list of sources.
    struct Selected {
        let name: String
        /// As a node gets it.
        let shipped: ShippedContext
        let write: (FilePath) throws -> Void
    }

    let scratch: String
    /// Writes a state, and opens it as the product does.
    let open: (ContextState) throws -> ([String]) throws -> Selected
    /// Writes what a builder would be sent into a directory, without the product's walk.
    let writeWhole: (ContextState, String) throws -> Void
    /// Names sources in a copy of the state at another place.
    let openElsewhere: (ContextState) throws -> ([String]) throws -> String

    /// - Parameter run: gets a function that checks the property, for as long as its directories exist.
    static func check(seedCount: UInt64, _ run: ((SelectionProperty) throws -> String?) throws -> String?) {
        var differences = 0
        let seeds = Seeds.first(seedCount)
        Seeds.check(seeds) { seed in
            do { return try run { try $0.violation(seed, &differences) } } catch { return "\(error)" }
        }
        #expect(seeds.count < 10 || differences > seeds.count, "too few edits changed a result")
    }

    /// Follows one context through single edits.
    private func violation(_ seed: UInt64, _ differences: inout Int) throws -> String? {
        var random = RandomContext(numbers: SeededNumbers(seed: seed))
        var state = random.state()
        let sources = (0..<8).map { _ in random.sources(in: state) }
        let excludes = random.ignorePatterns()
        let (whole, part) = (scratch + "/whole", scratch + "/part")
        func results(_ patterns: [String], _ directory: String) throws -> [[String]] {
            try Use.allCases.map { try $0.outcome(patterns, of: directory, in: scratch) }
                + [Use.copy.outcome(patterns, of: directory, in: scratch, excludes: excludes)]
        }
        var known: [[String]: (name: String, results: [[String]])] = [:]
        for step in 0..<6 {
            if step > 0 { state = random.edited(state) }
            let select = try open(state)
            try writeWhole(state, whole)
            for patterns in sources {
                let (selected, expected) = (try select(patterns), try results(patterns, whole))
                let place = "\(patterns) in \(state)"
                if let before = known[patterns], before.results != expected {
                    differences += 1
                    if before.name == selected.name {
                        return "the same name for \(before.results) and \(expected): \(place)"
                    }
                }
                known[patterns] = (selected.name, expected)
                try selected.write(FilePath(part))
                defer { try? Kernel.removeTree(FileName(part)) }
                if case let found = try results(patterns, part), found != expected {
                    return "the selected files give \(found), not \(expected): \(place)"
                }
                if selected.shipped.name != selected.name { return "a node would compute another name: \(place)" }
            }
        }
        let name = try openElsewhere(state)
        return try sources.first { try name($0) != known[$0]?.name }
            .map { "another name in another place: \($0) in \(state)" }
    }
}
