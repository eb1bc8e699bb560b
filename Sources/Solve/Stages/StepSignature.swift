// Defines the signature with which a step's result may go from node to node.
package import Digests

/// This is the producing node's signature of one result, for one key and one partition. Whoever copies a result passes
/// its signature on unchanged, so revoking the signer drops all copies.
package struct StepSignature: Hashable, Sendable {
    /// The signer's certificate at that time, X.509 in DER.
    package let certificate: [UInt8]
    /// `CachePartition.name` of the build that the result was built for.
    package let partition: String
    /// Unix seconds. The certificate must have been valid then, and may have expired since.
    package let madeAt: Int64
    /// Ed25519, of `text`.
    package let signature: [UInt8]

    /// No certificate or signature of a mesh is larger.
    package static let certificateBytesMax = 16 << 10
    package static let signatureBytesMax = 128

    package init(certificate: [UInt8], partition: String, madeAt: Int64, signature: [UInt8]) {
        self.certificate = certificate
        self.partition = partition
        self.madeAt = madeAt
        self.signature = signature
    }

    /// The signed text. Names have their length in front, so no two statements share a text, and the first line separates
    /// it from all else that a node's key signs.
    package static func text(
        of step: StepRecord, as digest: StageDigest, partition: String, maker: String, madeAt: Int64
    ) -> [UInt8] {
        func word(_ chain: BlobDigest?) -> String { chain?.description ?? "none" }
        var lines = [
            "weft-step-result 1", "step \(digest.hex)", "class \(partition.utf8.count) \(partition)",
            "maker \(maker.utf8.count) \(maker)", "made \(madeAt)",
            "layer " + (step.layer.map { "\($0.diffID) \($0.byteCount)" } ?? "none"),
        ]
        switch step.base {
        case .anything: lines.append("on anything")
        case .chain(let chain): lines.append("on \(word(chain))")
        }
        for source in step.sources { lines.append("reads \(word(source))") }
        return Array(lines.joined(separator: "\n").utf8)
    }
}
