// Gives a server's build a second attempt when it wrote faster than eviction freed space.
import BlobStore
import BuildDriver
import CommandSupport
import Reports

struct FullDiskRetry {
    private let environment: BuildEnvironment
    private var shortagesBefore: Int
    private let shortSamplesBefore: Int?
    private var isUsed = false

    /// So much free space can be filled between two samples of the disk.
    private static let unsampledBytes: Int64 = 1 << 30

    init(_ environment: BuildEnvironment) {
        self.environment = environment
        shortagesBefore = environment.store.freeSpace.shortageCount
        shortSamplesBefore = environment.store.evictor?.statistics.shortSamples
    }

    /// True at most once, after all that no running build uses was evicted. Throws if the disk was full again.
    mutating func prepare(after error: any Error) async throws -> Bool {
        guard let evictor = environment.store.evictor, wasFull(error) else { return false }
        guard !isUsed else {
            throw UsageError(
                "\(error) (the server's disk was full even without its cache: give it a larger one)")
        }
        isUsed = true
        environment.report(.warning("the server's disk was full: evicting its cache, and starting over"))
        await evictor.evictEverything()
        shortagesBefore = environment.store.freeSpace.shortageCount
        return true
    }

    /// The solver and git give their errors as text, which alone proves nothing: it may quote a step or a node.
    private func wasFull(_ error: any Error) -> Bool {
        let store = environment.store
        if store.freeSpace.shortageCount > shortagesBefore { return true }
        let wasShort =
            store.evictor?.statistics.shortSamples != shortSamplesBefore || store.freeBytes < Self.unsampledBytes
        return wasShort && "\(error)".lowercased().contains("no space")
    }
}
