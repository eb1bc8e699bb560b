// Recognizes steps that failed for lack of disk space.
package import BlobStore
import Reports
import Stages

/// `DiskShortage` watches the lowest free space during a step, so it notices a full disk even if eviction has freed
/// space again by the end.
package enum DiskShortage {
    /// Runs a step on a node. If it fails after the disk was full, the cache is evicted and the error is retryable.
    package static func guarding<Value>(
        _ store: Store, node: String, _ step: () async throws -> Value
    ) async throws -> Value {
        // Other steps have written while this one waited for its slot.
        await store.evictor?.makeSpace(for: 0)
        let (result, lowest) = try await store.freeSpace.watching { () -> Result<Value, any Error> in
            do { return .success(try await step()) } catch { return .failure(error) }
        }
        guard case .failure(let error) = result, !(error is CancellationError || error is CacheMountUnavailable),
            let evictor = store.evictor,
            lowest < max(FreeSpaceWatch.bytesMin, DiskSpaceGuard.floor(ofReserve: evictor.reserve))
                || (error as? TransientStageError)?.cause == .fullDisk
        else { return try result.get() }
        await evictor.evictEverything()
        if error is TransientStageError { throw error }
        throw FailureOnFullDisk(description: "\(error) (and the disk of \(node) is nearly full)")
    }
}

/// `FailureOnFullDisk` is the error of a step that failed while the disk was nearly full. The step may be retried.
struct FailureOnFullDisk: RetryableFailure, CustomStringConvertible {
    let description: String
}

/// `FullDiskDuringStep` is the error of a command that succeeded on a nearly full disk and may have lost writes.
/// Another node may have more space.
struct FullDiskDuringStep: RetryableFailure, CustomStringConvertible {
    let left: Int64

    var description: String {
        "the store's disk had almost no space left while the command ran (\(ReadableNumber.bytes(left))), so its files "
            + "may be incomplete and were discarded: check `df -h` and `df -i`, free disk space and build again"
    }
}
