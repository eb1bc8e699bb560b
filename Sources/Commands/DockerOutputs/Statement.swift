// An in-toto statement without its subjects, which depend on the output.

import Digests
import Images

struct Statement {
    typealias Subject = (name: String, digest: BlobDigest)

    /// Its name in an output of files.
    let fileName: String
    let predicateType: String
    let predicate: CanonicalJSON

    func bytes(about subjects: [Subject]) -> [UInt8] {
        let named: [CanonicalJSON] = subjects.map {
            .object(["name": .text($0.name), "digest": .object(["sha256": .text($0.digest.hex)])])
        }
        return CanonicalJSON.object([
            "_type": .text("https://in-toto.io/Statement/v1"), "predicateType": .text(predicateType),
            "subject": .array(named), "predicate": predicate,
        ]).bytes
    }
}
