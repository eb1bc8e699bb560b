// Since when records have not changed: a ledger knows the order of its changes, and not their times.

/// A ledger notes its revision once in `span`. What did not change after the note before the last one has been as it is for that
/// long, and may be forgotten where it counts no more: nobody is left who read it as something else.
package struct QuietNote: Hashable, Sendable {
    /// Milliseconds of 30 days: no build lasts as long.
    package static let span: Int64 = 30 * 24 * 3_600 * 1_000

    /// The ledger's revision at the note before this one.
    package let revision: Int64
    /// Unix milliseconds.
    private let time: Int64

    /// The note that is to be written now; nil while `last` will do.
    /// - Parameter revision: of the ledger when `last` was written.
    package static func next(after last: QuietNote?, at revision: Int64, now: Int64) -> QuietNote? {
        guard let last else { return QuietNote(revision: 0, time: now) }
        guard abs(now - last.time) >= span else { return nil }
        // One of a time to come was written by a wrong clock, and proves nothing.
        return QuietNote(revision: now > last.time ? revision : last.revision, time: now)
    }
}

extension QuietNote {
    var bytes: [UInt8] { Array("\(revision) \(time)".utf8) }

    /// Nil for what no voter wrote.
    init?(_ bytes: [UInt8]) {
        let numbers = String(decoding: bytes, as: UTF8.self).split(separator: " ").map { Int64($0) ?? -1 }
        guard numbers.count == 2, numbers.allSatisfy({ $0 >= 0 }) else { return nil }
        self.init(revision: numbers[0], time: numbers[1])
    }
}
