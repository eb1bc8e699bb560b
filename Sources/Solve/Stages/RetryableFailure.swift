// Errors by which an executor or a fetcher tells the solver to try a stage again.
package import Digests

/// A failure after which the same work may succeed elsewhere, or later.
package protocol RetryableFailure: Error {}

/// A layer of the build could not be had from anybody.
package protocol MissedLayer: RetryableFailure {
    var layer: BlobDigest { get }
}
