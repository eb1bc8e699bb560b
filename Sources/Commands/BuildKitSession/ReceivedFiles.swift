// The files that a client has sent in one session, so that the targets of a bake do not ask for them again.
import FileTrees
import Synchronization
package import SystemPackage

/// The disk that holds the packs. It may delete any that is not pinned.
package protocol PackStorage: Sendable {
    /// Gives a new path in a directory that exists, after making space for `byteCount` bytes.
    func newPath(for byteCount: Int) async -> FilePath
    /// The files stay while the result lives.
    func pin(_ paths: [FilePath]) throws -> any Sendable
}

/// Within a session a directory's name means one directory, so an equal stamp is the same file as it was during this command.
/// Between sessions it proves nothing: a client lists no hash, inode or ctime, and names a directory only by its last element.
final class ReceivedFiles: Sendable {
    /// All that a list tells of a file's bytes.
    struct Stamp: Hashable, Sendable {
        let path: PathBytes
        let byteCount: Int
        let modifiedNanoseconds: Int64
        let permissions: UInt32
    }

    /// As bytes, because strings with different bytes can be equal.
    typealias DirectoryName = [UInt8]

    /// Files of further transfers are not remembered.
    private static let filesMax = 2_000_000

    private struct State {
        var files: [DirectoryName: [Stamp: PackedFile]] = [:]
        var count = 0
        var pins: [any Sendable] = []
    }

    private let state = Mutex(State())

    /// One answer for each stamp, and what keeps their packs.
    func files(_ stamps: [Stamp], of directory: DirectoryName) -> (files: [PackedFile?], pins: [any Sendable]) {
        state.withLock { state in
            let known = state.files[directory] ?? [:]
            return (stamps.map { known[$0] }, state.pins)
        }
    }

    /// - Parameter pin: of the files' pack.
    func keep(_ files: [(stamp: Stamp, file: PackedFile)], of directory: DirectoryName, pin: any Sendable) {
        state.withLock { state in
            guard state.count + files.count <= Self.filesMax else { return }
            // A file that has another size than its stamp was being written.
            for (stamp, file) in files where stamp.byteCount == file.byteCount {
                state.files[directory, default: [:]][stamp] = file
            }
            state.count += files.count
            state.pins.append(pin)
        }
    }
}
