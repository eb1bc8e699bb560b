// Golden values of the messages about the inputs of earlier builds.
import Digests
import MeshProtocol
import RPC

extension GoldenMessages {
    static let fingerprintQuery = FingerprintQuery(
        partition: "ci", image: BlobDigest(of: [1]), added: StoredFingerprint(variant: 2, bytes: [3]))

    static var fingerprints: [(String, any Message)] {
        let step = ImageFingerprint.Step(
            key: 1, text: 2, keyword: 3, scope: 4, parent: 0, inputs: [258], values: [.init(.argument, "A", ["b"])])
        let files = FileHashes(id: 5, files: ["a", "d/a", "d/b"].map { (Array($0.utf8), [6]) }).summary(bytesMax: 50)
        return [
            ("fingerprints.query", fingerprintQuery),
            ("fingerprints.answer", FingerprintAnswer([StoredFingerprint(variant: 2, bytes: [3])])),
            ("fingerprints.image", ImageFingerprint(commit: "c", build: "b", time: 7, steps: [step], files: [files])),
        ]
    }
}
