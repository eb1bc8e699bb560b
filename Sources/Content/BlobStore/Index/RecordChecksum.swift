// Protects the records in the index, whose pages SQLite does not verify.
import Digests

enum RecordChecksum {
    /// The checksum covers the key, so that a damaged table cannot give a record for another one.
    static func of(_ body: [UInt8], kind: String, key: String) -> [UInt8] {
        BlobDigest(of: Array("\(kind) \(key)\n".utf8) + body).rawBytes
    }
}
