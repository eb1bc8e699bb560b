// What a worker answers for a stage that it built.
package import Digests
package import Stages

package struct StageResult: Sendable {
    /// Nil when the stage changed no file.
    package let layer: LayerID?
    /// What it was built on was fetched from there first; nil when the node had it.
    package var pulledFrom: BaseSource?
    package let duration: Duration
    /// Its maker's word for the layer; nil where nobody else is to rely on it.
    package let statement: StepSignature?
    /// The layer is that of an earlier run.
    package let isCached: Bool
    /// Bytes that its program needed at most, without the page cache; 0: not measured.
    package var peakMemory: Int64 = 0
    /// As `StepRecord.cacheWrite`.
    package var cacheWrite: BlobDigest?
    /// The step's record, without a signature. Nil for a stage that is not cached.
    package var record: StepRecord?
    /// The longest `CacheMountCopy.moveTime` of the copies that it wrote to.
    package var cacheMoveTime: Int64 = 0

    package init(
        layer: LayerID?, pulledFrom: BaseSource?, duration: Duration, statement: StepSignature? = nil,
        isCached: Bool = false
    ) {
        self.layer = layer
        self.pulledFrom = pulledFrom
        self.duration = duration
        self.statement = statement
        self.isCached = isCached
    }
}
