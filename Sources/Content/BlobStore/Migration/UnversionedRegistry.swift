// Takes the `:local` images out of the repos that the registry of a release up to 0.4.0 left.
import Digests
import Layers
import Linux
import SystemPackage

/// Those releases linked a project's images into the repo of the same name when somebody pulled them, also on the peers
/// that passed them on. Whoever may pull that repo could still get them by digest. A project's name has no slash, so this
/// keeps only what was pushed in such repos. All other links come back with the next pull of one who may have them.
struct UnversionedRegistry {
    private static let manifestBytesMax = 4 << 20
    private static let linkBytesMax = 512

    let store: Store

    func migrate() throws {
        for repo in Disk.entries(of: store.root.appending("registry")) where Disk.isDirectory(repo) {
            try migrate(repo)
        }
    }

    /// `_fetched` and `_packed` say which links were not pushed, so they go last.
    private func migrate(_ repo: FilePath) throws {
        func names(_ folder: String) -> Set<String> {
            Set(Disk.entries(of: repo.appending(folder)).compactMap { $0.lastComponent?.string })
        }
        func targets(_ folder: String) throws -> [String] {
            try Disk.entries(of: repo.appending(folder)).compactMap { path in
                try Disk.read(path, atMost: Self.linkBytesMax).flatMap {
                    BlobDigest(String(decoding: $0, as: UTF8.self))?.hex
                }
            }
        }
        for folder in ["_seen", "_layers"] { try TreeRemoval.remove(repo.appending(folder)) }
        let packed = try targets("_packed")
        let copies = names("_fetched").union(packed)
        guard !copies.isEmpty else { return }
        let manifests = names("_manifests")
        let kept = named(by: manifests.subtracting(copies).union(try targets("_tags")), among: manifests)
        // The catalog lists every repo that has this folder.
        if kept.isEmpty { try TreeRemoval.remove(repo.appending("_manifests")) }
        for folder in (packed.isEmpty ? [] : ["_blobs"]) + ["_manifests", "_fetched"] {
            for name in names(folder).subtracting(kept) { try Disk.remove(repo.appending(folder).appending(name)) }
        }
        try TreeRemoval.remove(repo.appending("_packed"))
    }

    /// Returns `roots`, and the digests that they name directly or through other `manifests`.
    private func named(by roots: Set<String>, among manifests: Set<String>) -> Set<String> {
        var found = roots
        var open = Array(roots)
        while let hex = open.popLast() {
            let bytes = BlobDigest(hex: hex).flatMap { try? store.blobs.look(at: $0, atMost: Self.manifestBytesMax) }
            for text in (bytes ?? []).split(separator: UInt8(ascii: "\"")) {
                guard let part = BlobDigest(String(decoding: text, as: UTF8.self))?.hex else { continue }
                if found.insert(part).inserted, manifests.contains(part) { open.append(part) }
            }
        }
        return found
    }
}
