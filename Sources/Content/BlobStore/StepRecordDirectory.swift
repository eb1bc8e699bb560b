// Stores the results of steps by their digests.
package import Digests
import SystemPackage

/// A result is opaque bytes with a checksum. It is replaced atomically, and a damaged one counts as absent.
package struct StepRecordDirectory: Sendable {
    let path: FilePath
    private let work: WorkArea
    let record: SealedRecord

    /// Bytes of one result.
    package static let recordBytesMax = 1 << 20

    init(path: FilePath, work: WorkArea, log: @escaping @Sendable (String) -> Void) {
        self.path = path
        self.work = work
        record = SealedRecord(
            kind: "step", version: 1, bytesMax: Self.recordBytesMax, useInterval: UseInterval.usual, log: log)
    }

    /// Nil when there is none, or only a damaged one.
    package func read(_ digest: StageDigest) -> [UInt8]? { record.read(path(of: digest)) }

    /// Replaces what was there, in one move.
    package func write(_ digest: StageDigest, _ bytes: [UInt8]) throws {
        try Disk.replace(path(of: digest), with: record.sealed(bytes), draft: work.temporaryPath("step"))
    }

    /// Runs `body` while no other thread or process does, so that it can compare a record before it replaces it.
    package func exclusively<Value>(_ body: () throws -> Value) throws -> Value {
        let lock = try FileLock.wait(path.removingLastComponent().appending(".steps.lock")) {}
        defer { lock.removeFile() }
        return try body()
    }

    /// Removes the result. It is not an error if it is absent.
    package func remove(_ digest: StageDigest) throws { try Disk.remove(path(of: digest)) }

    private func path(of digest: StageDigest) -> FilePath { path.appending(digest.hex) }
}
