// Seeds of the simulations, chosen by the environment, and the command that repeats a failing one.
import Glibc
package import Testing

package enum Seeds {
    /// `count` seeds from `WEFT_FIRST_SEED` (default 0) on. `WEFT_SEEDS=n` replaces the count; `WEFT_SEED=n` selects one.
    package static func first(_ count: UInt64) -> Range<UInt64> {
        if let seed = number("WEFT_SEED") { return seed..<seed + 1 }
        let first = number("WEFT_FIRST_SEED") ?? 0
        return first..<first + (number("WEFT_SEEDS") ?? count)
    }

    package static var all: Range<UInt64> { first(1_000) }

    /// Runs `body` for each seed until one returns a violation, and records that with the command to repeat it.
    package static func check(
        _ seeds: Range<UInt64> = all, sourceLocation: SourceLocation = #_sourceLocation, _ body: (UInt64) -> String?
    ) {
        for seed in seeds {
            guard let violation = body(seed) else { continue }
            let command = "Tests/Simulation/run --seed \(seed) '\(filter)'"
            Issue.record("seed \(seed): \(violation)\n\(command)", sourceLocation: sourceLocation)
            return
        }
    }

    /// The running test's name up to the first character that a filter might take for a pattern.
    private static var filter: String {
        let name = Test.current?.name.drop { $0 == "`" } ?? ""
        return String(name.prefix { $0.isLetter || $0 == " " || $0 == "," })
    }

    private static func number(_ name: String) -> UInt64? {
        guard let text = unsafe getenv(name) else { return nil }
        return unsafe UInt64(String(cString: text))
    }
}
