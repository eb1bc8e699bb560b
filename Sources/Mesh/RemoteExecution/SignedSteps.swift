// The results of steps that a long-lived client has heard of, with their signatures.
import BlobStore
package import Digests
import Fetching
package import Stages
import Synchronization

/// A node's step cache is lost with the node. The client can get the layers that it pushed or stored, and with these
/// records it can offer them as cache hits itself.
package final class SignedSteps: Sendable {
    /// About 1 KiB each, with the signer's certificate.
    private static let countMax = 32_768

    private let known = Mutex(BoundedCache<StageDigest, StatedStep>(capacity: countMax))

    package init() {}

    /// Which other classes a build may reuse is for nodes to say, so their results are not kept.
    func note(_ stated: StatedStep, as digest: StageDigest, for buildClass: String) {
        guard stated.statement?.buildClass == buildClass else { return }
        known.withLock { known in
            if known[digest]?.step.refreshedAt ?? 0 <= stated.step.refreshedAt { known[digest] = stated }
        }
    }

    func forget(_ digest: StageDigest) { known.withLock { $0[digest] = nil } }

    /// Those whose layer is in the build's store or was pushed, and whose signer is not revoked.
    package func remembered(_ steps: [StageDigest], by build: RemoteWorker.Build) -> [StageDigest: RememberedStep] {
        let found = known.withLock { known in steps.compactMap { digest in known[digest].map { (digest, $0) } } }
        try? build.store.pins.leaseLayers(found.compactMap { $1.step.layer?.diffID })
        let usable = found.filter { _, stated in
            guard let statement = stated.statement, statement.buildClass == build.buildClass else { return false }
            return build.verdicts.stillBelieves(statement)
                && stated.step.layer.map { build.fetcher.hasCopy(of: $0.diffID) } != false
        }
        return Dictionary(usable.map { ($0, $1.step) }) { first, _ in first }
    }
}
