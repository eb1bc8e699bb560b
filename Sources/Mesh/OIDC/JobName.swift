// The name in a job's certificate: readable, and different for each repository or service account.

import Digests
import PKI

/// Revocations and permissions refer to these names, so they must stay the same in later releases.
enum JobName {
    private static let hashDigits = 20

    /// The ID tells `a_b` from `a-b`, and a repository from a deleted one with the same path.
    static func ofRepository(_ prefix: String, path: String, id: UInt64) -> String {
        shortened(prefix, path, suffix: ".\(id)")
    }

    /// Only a name with a hash contains `--`, so no account can be named to get that of another.
    static func ofAccount(_ prefix: String, namespace: String, account: String) -> String {
        let plain = "\(prefix).\(namespace).\(account)"
        if MeshName.problem(plain) == nil, !plain.contains("--"), !namespace.contains(".") { return plain }
        let hash = BlobDigest(of: Array("\(namespace)\0\(account)".utf8)).hex.prefix(hashDigits)
        return shortened(prefix, "\(namespace)/\(account)", suffix: "--\(hash)")
    }

    /// A long path loses its start: the last part says most.
    private static func shortened(_ prefix: String, _ path: String, suffix: String) -> String {
        let labels = path.lowercased().split(separator: "/").map { part in
            part.split { !$0.isASCII || !($0.isLetter || $0.isNumber) }.joined(separator: "-")
        }
        let room = MeshName.bytesMax - prefix.count - 1 - suffix.count
        let kept = labels.filter { !$0.isEmpty }.joined(separator: ".").suffix(room).drop { ".-".contains($0) }
        return "\(prefix).\(kept.isEmpty ? "unnamed" : kept)\(suffix)"
    }
}
