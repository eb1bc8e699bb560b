// Defines the label that says what a published stage really depended on (Digests.md#input-records).
package import Digests

/// The record tells apart stages that have one werf digest but different inputs. It holds only hashes of the inputs,
/// because build arguments are often tokens.
package struct InputRecord: Hashable, Sendable {
    package static let label = "weft.input-record"
    /// Raise it when the same inputs get another hash. A record of another version counts as none.
    package static let version = "1"

    /// Labels are inherited, so a record says which stage it is about.
    package let digest: StageDigest
    /// The manifest of the registry image that the stage starts on. Not compared: a base's tag may move.
    package let base: BlobDigest?
    package let inputs: BlobDigest
    /// Of a stage built without the cache: the timestamp of the newest tag that its digest had, 0 if it had none.
    package let supersedes: Int64?

    package init(digest: StageDigest, base: BlobDigest?, inputs: BlobDigest, supersedes: Int64? = nil) {
        self.digest = digest
        self.base = base
        self.inputs = inputs
        self.supersedes = supersedes
    }

    /// `version=1 stage=HEX inputs=sha256:HEX [base=sha256:HEX] [supersedes=TIMESTAMP]`
    package var text: String {
        var text = "version=\(Self.version) stage=\(digest.hex) inputs=\(inputs)"
        if let base { text += " base=\(base)" }
        if let supersedes { text += " supersedes=\(supersedes)" }
        return text
    }

    /// Nil unless `labels` hold a well-formed record of this version for `digest`. Unknown fields are skipped.
    package init?(labels: [String: String], of digest: StageDigest) {
        guard let text = labels[Self.label] else { return nil }
        var isKnown = false
        var isOwn = false
        var (inputs, base, supersedes): (BlobDigest?, BlobDigest?, Int64?)
        // One is parsed for each reused stage, and a string's own indices are several times slower than an array's.
        for field in Array(text.utf8).split(separator: UInt8(ascii: " ")) {
            guard let equals = field.firstIndex(of: UInt8(ascii: "=")) else { return nil }
            let value = field[(equals + 1)...]
            switch String(decoding: field[..<equals], as: UTF8.self) {
            case "version": isKnown = value.elementsEqual(Self.version.utf8)
            case "stage": isOwn = StageDigest(hexDigits: value.span) == digest
            case "inputs": inputs = Self.blobDigest(value)
            case "base": base = Self.blobDigest(value)
            case "supersedes":
                guard let timestamp = Int64(String(decoding: value, as: UTF8.self)), timestamp >= 0 else { return nil }
                supersedes = timestamp
            default: continue
            }
        }
        guard isKnown, isOwn, let inputs else { return nil }
        self.init(digest: digest, base: base, inputs: inputs, supersedes: supersedes)
    }

    private static func blobDigest(_ text: ArraySlice<UInt8>) -> BlobDigest? {
        let algorithm = "sha256:".utf8
        let digits = text.dropFirst(algorithm.count)
        return text.starts(with: algorithm) ? BlobDigest(hexDigits: digits.span) : nil
    }
}
