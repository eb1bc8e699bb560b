// Finds the builds that belong to one buildx command.

/// buildx sends no ID for a bake, but makes all its calls on one connection.
struct CommandTable: Sendable {
    struct Command: Equatable, Sendable {
        let nonce: String
        /// Unix milliseconds.
        let startedAt: Int64

        /// `MountReset.commonGeneration` of a build that arrives at `now`. It is nil after a bake's start, so that a long-lived
        /// connection can empty a mount again.
        func commonGeneration(at now: Int64) -> Int64? {
            now - startedAt <= CommandTable.bakeStartMax ? startedAt : nil
        }
    }

    /// Milliseconds from the first target of a bake to its last.
    private static let bakeStartMax: Int64 = 10_000

    /// After so many milliseconds without a build, a connection's next build begins a new command, as in `compose watch`.
    private static let pauseMax: Int64 = 3_000

    private var entries: [Int: (command: Command, builds: Int, lastEnd: Int64)] = [:]

    /// Gives `new` unless the connection has a command.
    mutating func begin(on connection: Int, else new: Command) -> Command {
        entries = entries.filter { $1.builds > 0 || new.startedAt - $1.lastEnd < Self.pauseMax }
        entries[connection, default: (new, 0, 0)].builds += 1
        return entries[connection]?.command ?? new
    }

    mutating func end(on connection: Int, at now: Int64) {
        entries[connection]?.builds -= 1
        entries[connection]?.lastEnd = now
    }
}
