// The small record by which a context mirror is chosen. A mirror without one is invalid.

import Digests
import Linux
import SystemPackage

struct MirrorSummary: Equatable {
    private static let sampleCount = 32
    private static let record = SealedRecord(kind: "mirror", version: 1, bytesMax: 4_096) { _ in }

    /// Of the manifest's file.
    let digest: String
    private let group: String
    private let paths: [UInt64]

    static func path(in mirror: FilePath) -> FilePath { mirror.appending("summary") }

    init(_ manifest: ContextManifest, digest: BlobDigest, group: [String]) {
        (self.digest, self.group) = (digest.hex, JoinedHash.sha256(group))
        paths = manifest.sample(Self.sampleCount) { Mixing.hash($0.path) }
    }

    /// Mirrors are not synced, so a summary from before the host's last boot counts as absent.
    init?(in mirror: FilePath) {
        let words = String(decoding: Self.record.read(Self.path(in: mirror)) ?? [], as: UTF8.self).split(separator: " ")
        guard words.count >= 3, words[0] == Boot.current else { return nil }
        (digest, group, paths) = (String(words[1]), String(words[2]), words[3...].compactMap { UInt64($0) })
    }

    func write(in mirror: FilePath) throws {
        let words = [Boot.current, digest, group] + paths.map { String($0) }
        try Disk.write(Self.record.sealed(Array(words.joined(separator: " ").utf8)), to: Self.path(in: mirror))
    }

    /// An estimate of the share of all their paths that both have; 0 for another group.
    func similarity(to other: MirrorSummary) -> Double {
        guard group == other.group else { return 0 }
        let all = Set(paths + other.paths).sorted().prefix(Self.sampleCount)
        return Double(all.count { paths.contains($0) && other.paths.contains($0) }) / Double(max(all.count, 1))
    }
}
