// Seeds of the random stories, tried until one breaks a rule; the command that repeats it is printed.
import MeshSimulation
import Testing

enum Seeds {
    static var all: Range<UInt64> { first(1_000) }

    /// For stories that are long: `count` of them in a plain run.
    static func first(_ count: UInt64) -> Range<UInt64> { SeedRange.first(count) }

    /// Runs `body` for every seed until one answers a violation, and records that with the command to repeat it.
    static func check(_ seeds: Range<UInt64> = all, _ body: (UInt64) -> String?) {
        for seed in seeds {
            guard let violation = body(seed) else { continue }
            Issue.record("seed \(seed): \(violation)\nTests/Simulation/run --seed \(seed) '\(filter)'")
            return
        }
    }

    /// The words of the running test's name up to the first mark, which a filter would take for a pattern.
    private static var filter: String {
        let name = Test.current?.name.drop { $0 == "`" } ?? ""
        return String(name.prefix { $0.isLetter || $0 == " " })
    }
}
