// Decides how much memory a node reserves for a step.

/// `MemoryPeaks` learns a step's need from its earlier runs, and raises the reservation after each kill. No reservation
/// exceeds the node's total.
package struct MemoryPeaks<Key: Hashable & Sendable>: Sendable {
    /// Steps that are remembered; the half that ran longest ago is forgotten first.
    package static var entriesMax: Int { 8_192 }
    /// Runs of one step on one node. The last one has all memory to itself.
    package static var runsMax: Int { 3 }

    private let total: Int64
    private var recent: [Key: Int64] = [:]
    private var older: [Key: Int64] = [:]

    /// - Parameter total: bytes for all steps together.
    package init(total: Int64) { self.total = total }

    /// A higher peak counts at once, a lower one by a quarter.
    package mutating func record(_ key: Key, peak: Int64) {
        guard peak > 0 else { return }
        let known = recent[key] ?? older[key] ?? 0
        if recent[key] == nil, recent.count >= Self.entriesMax / 2 {
            older = recent
            recent = [:]
        }
        recent[key] = max(peak, known - (known - peak) / 4)
    }

    /// The peak and an eighth more; nil for an unknown step.
    package func reservation(for key: Key) -> Int64? { (recent[key] ?? older[key]).map { min($0 + $0 / 8, total) } }

    /// For the run after `runs` that were killed for the shared limit; nil when the last one had all there is.
    package func reservation(afterKills runs: Int, reserved: Int64, peak: Int64) -> Int64? {
        guard reserved < total else { return nil }
        let need = max(reserved, peak)
        return runs + 1 >= Self.runsMax || need >= total / 2 ? total : need * 2
    }
}
