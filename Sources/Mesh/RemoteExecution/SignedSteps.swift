// Keeps the signed results of steps that a long-lived client has received.
import BlobStore
import Digests
import Fetching
package import Stages
import Synchronization

/// `SignedSteps` is a bounded cache of records in the client's memory. A node's step cache is lost with the node. The
/// client can get the layers that it pushed or stored, and with these records it can offer them as cache hits itself.
package final class SignedSteps: Sendable {
    /// Each record takes about 1 KiB, with the signer's certificate.
    private static let countMax = 32_768

    private let known = Mutex(BoundedCache<StageDigest, StepRecord>(capacity: countMax))

    package init() {}

    /// Keeps only the build's own results, because the nodes decide which other partitions a build may reuse.
    func note(_ record: StepRecord, as digest: StageDigest, for home: String) {
        guard let partition = record.statement?.partition, StepScope(CachePartition(name: home)).own.contains(partition)
        else { return }
        known.withLock { known in
            let key = StepScope.key(of: digest, partition)
            if let old = known[key], StepChoice.outdates(old, record) { return }
            known[key] = record
        }
    }

    /// A record is available if its layer is in the build's store or was pushed.
    package func source(for build: RemoteWorker.Build) -> any StepSource { Source(steps: self, build: build) }

    /// `Source` offers the records to one build, except those that a revocation has dropped.
    private struct Source: StepSource {
        let steps: SignedSteps
        let build: RemoteWorker.Build

        func candidates(for keys: [StageDigest], by scope: StepScope) -> [StepCandidate] {
            let found = steps.known.withLock { known in
                scope.own.flatMap { partition in
                    keys.compactMap { key in known[StepScope.key(of: key, partition)].map { (key, $0) } }
                }
            }
            try? build.store.pins.leaseLayers(found.compactMap { $1.layer?.diffID })
            return found.compactMap { key, record in
                guard build.verdicts.stillBelieves(record) else { return nil }
                var candidate = StepCandidate(record, as: key, at: .store, by: scope)
                candidate.isAvailable = record.layer.map { build.fetcher.hasCopy(of: $0.diffID) } ?? true
                return candidate
            }
        }
    }
}
