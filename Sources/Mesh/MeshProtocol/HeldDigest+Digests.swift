// The names of gossip by the digests that they stand for.
package import Digests
package import Gossip

extension HeldDigest {
    package init(step digest: StageDigest) { self.init(.step, digest.rawBytes) }
    package init(layer diffID: BlobDigest) { self.init(.layer, diffID.rawBytes) }
    package init(blob digest: BlobDigest) { self.init(.blob, digest.rawBytes) }
}
