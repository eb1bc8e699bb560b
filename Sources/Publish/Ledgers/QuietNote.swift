// Tells how long records have been unchanged, since etcd knows the order of its changes but not their times.

/// The ledger notes its revision once per `span`. A record that has not changed since the note before the last one is
/// at least that old. If it is unusable it may be deleted, because no build that saw it in another state can still run.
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
        // A note with a future time was written by a wrong clock, and proves nothing.
        return QuietNote(revision: now > last.time ? revision : last.revision, time: now)
    }
}

extension QuietNote {
    var bytes: [UInt8] { Array("\(revision) \(time)".utf8) }

    /// Returns nil for a malformed value.
    init?(_ bytes: [UInt8]) {
        let numbers = String(decoding: bytes, as: UTF8.self).split(separator: " ").map { Int64($0) ?? -1 }
        guard numbers.count == 2, numbers.allSatisfy({ $0 >= 0 }) else { return nil }
        self.init(revision: numbers[0], time: numbers[1])
    }
}
