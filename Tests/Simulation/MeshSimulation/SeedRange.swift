// Which seeds a run of the tests tells: the first ones, or others by environment, as Tests/Simulation/run asks.
import Glibc

package enum SeedRange {
    /// `WEFT_SEED=n`: only that one. `WEFT_SEEDS=n`: so many, from `WEFT_FIRST_SEED` on. Otherwise the first `count`.
    package static func first(_ count: UInt64) -> Range<UInt64> {
        if let seed = number("WEFT_SEED") { return seed..<seed + 1 }
        let first = number("WEFT_FIRST_SEED") ?? 0
        return first..<first + (number("WEFT_SEEDS") ?? count)
    }

    private static func number(_ name: String) -> UInt64? {
        guard let text = unsafe getenv(name) else { return nil }
        return unsafe UInt64(String(cString: text))
    }
}
