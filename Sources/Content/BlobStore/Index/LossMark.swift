// Tells cleaners that events were lost, without writing to the index or to a full disk.
import SystemPackage

/// The mark is the time of the lock file of the pins. A process renews it before the pins end that stood in for the lost
/// events. A cleaner that finds a new mark stops deleting, and scans the store.
struct LossMark: Sendable {
    private let path: FilePath

    init(in root: FilePath) { path = Pins.gatePath(root) }

    var value: Int64? { Disk.lastWrite(path) }

    func renew() { Disk.noteUse(path) }
}
