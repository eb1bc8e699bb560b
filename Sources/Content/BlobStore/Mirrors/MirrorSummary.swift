// Defines the small record by which a mirror is chosen.

import Digests
import Linux
import SystemPackage

/// A summary has the digest of a mirror's version and a sample of its paths. A mirror without a summary from the
/// current boot is invalid.
struct MirrorSummary {
    private static let sampleCount = 32
    private static let keyCount = 4
    private static let layerGroup = "layer"
    private static let newCtimesWord = "new"
    private static let record = SealedRecord(kind: "mirror", version: 1, bytesMax: 4_096) { _ in }

    /// The diff ID of a layer, or else the digest of the manifest's file.
    let digest: String
    private let group: String
    private let paths: [UInt64]
    /// No entry has kept its ctime from another version.
    var hasNewCtimes = true

    static func path(in mirror: FilePath) -> FilePath { mirror.appending("summary") }

    /// - Parameter group: nil for a layer.
    init(_ manifest: TreeManifest, digest: BlobDigest, group: [String]?) {
        self.digest = digest.hex
        self.group = group.map { JoinedHash.sha256($0) } ?? Self.layerGroup
        paths = MinHash.sample(
            Self.sampleCount, of: manifest.entries.compactMap { $0.kind == .directory ? nil : Mixing.hash($0.path) })
    }

    /// Nil for a context.
    var layer: BlobDigest? { group == Self.layerGroup ? BlobDigest(hex: digest) : nil }

    /// Similar versions share most of these keys, and all that have no file share one.
    var keys: [BlobDigest] {
        (paths.isEmpty ? [0] : paths.prefix(Self.keyCount)).map { BlobDigest(of: Array("mirror \(group) \($0)".utf8)) }
    }

    /// Mirrors are not synced, so a summary from before the host's last boot counts as absent.
    init?(in mirror: FilePath) {
        let words = String(decoding: Self.record.read(Self.path(in: mirror)) ?? [], as: UTF8.self).split(separator: " ")
        guard words.count >= 3, words[0] == Boot.current else { return nil }
        digest = String(words[1])
        group = String(words[2])
        paths = words[3...].compactMap { UInt64($0) }
        hasNewCtimes = words.last == Self.newCtimesWord[...]
    }

    func write(in mirror: FilePath) throws {
        let words =
            [Boot.current, digest, group] + paths.map { String($0) } + (hasNewCtimes ? [Self.newCtimesWord] : [])
        try Disk.write(Self.record.sealed(Array(words.joined(separator: " ").utf8)), to: Self.path(in: mirror))
    }

    func hasFiles(of other: MirrorSummary) -> Bool { digest == other.digest && group == other.group }

    /// An estimate of the share of all their paths that both have; 0 for another group.
    func similarity(to other: MirrorSummary) -> Double {
        guard group == other.group else { return 0 }
        let all = Set(paths + other.paths).sorted().prefix(Self.sampleCount)
        return Double(all.count { paths.contains($0) && other.paths.contains($0) }) / Double(max(all.count, 1))
    }
}
