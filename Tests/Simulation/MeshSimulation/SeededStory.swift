// A story that can be told of any seed: tests tell it of some, and Tests/Simulation/run of thousands.

package struct SeededStory: Sendable {
    package let tell: @Sendable (_ seed: UInt64) throws -> SimulatedWorld

    /// - Parameter tell: gives the world in which the story of a seed was told; throws when it had no end.
    package init(_ tell: @escaping @Sendable (_ seed: UInt64) throws -> SimulatedWorld) { self.tell = tell }

    /// Nil when the story of `seed` kept all rules; otherwise the first one that it broke, and the whole story.
    package func trouble(seed: UInt64) -> String? { Self.check { try tell(seed) } }

    /// The same of a story that needs no seed.
    package static func check(_ story: () throws -> SimulatedWorld) -> String? {
        do {
            let world = try story()
            return world.violations.first.map { ([$0] + world.lines).joined(separator: "\n") }
        } catch { return "\(error)" }
    }
}
